-- A PostgreSQL table that refuses a writer whose fencing token is smaller than one it has seen.
-- See docs/fencing.md. A writer names its token when it connects:
--
--   PGOPTIONS="-c leasehold.token=$LEASEHOLD_TOKEN" psql -c "INSERT INTO report VALUES ('sales')"

-- A token is an unsigned 64-bit number, which bigint cannot hold.
CREATE TABLE fencing_tokens (lease text PRIMARY KEY, token numeric(20) NOT NULL);

CREATE FUNCTION refuse_smaller_token() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  given numeric := nullif(current_setting('leasehold.token', true), '');
BEGIN
  IF given IS NULL THEN
    RAISE 'set leasehold.token before writing to %', TG_TABLE_NAME;
  END IF;
  -- The row stays locked until the commit, so no newer holder writes between the check and the write.
  -- Set idle_in_transaction_session_timeout, or a holder that freezes here blocks its successor.
  INSERT INTO fencing_tokens AS seen VALUES (TG_ARGV[0], given)
    ON CONFLICT (lease) DO UPDATE SET token = given WHERE seen.token <= given;
  IF NOT FOUND THEN
    RAISE 'token % is stale: the lease % has a newer holder', given, TG_ARGV[0];
  END IF;
  RETURN NULL;
END $$;

CREATE TABLE report (page text NOT NULL);

CREATE TRIGGER fenced BEFORE INSERT OR UPDATE OR DELETE OR TRUNCATE ON report
  FOR EACH STATEMENT EXECUTE FUNCTION refuse_smaller_token('nightly-report');
