/** leasehold.v1.Leases: leases for applications. */
import { LeaseholdError } from "../errors.ts";
import { asBytes, bidirectional, type CallContext, streaming, unary } from "./calls.ts";
import { callStreams, type LeaseCalls } from "./callstream.ts";
import { LEASES, type Method } from "./methods.ts";
import type { LeaseView } from "./port.ts";
import { checkName, checkText, checkToken, invalid } from "./validation.ts";

/** Bounds of what an application may ask for, milliseconds. */
const TTL_MIN_MS = 1_000;
const TTL_MAX_MS = 24 * 3_600_000;
const WAIT_MAX_MS = 24 * 3_600_000;
const OWNER_MIN = 8;
/** Enough for the initial list of all leases and the changes during its transfer. */
const STATES_UNREAD_MAX = 65_536;
/** Unanswered keep-alives on one stream. */
const KEEPALIVES_PENDING_MAX = 1024;

export const LEASES_DEFINITION = Object.fromEntries(
  Object.entries(LEASES).map(([name, method]) => [name, asBytes(method as Method<unknown, unknown>)]),
);

function checkOwned(request: { readonly name: string; readonly owner: string }): void {
  checkName(request.name, "the name of the lease");
  checkName(request.owner, "the owner's id");
  if (request.owner.length < OWNER_MIN) {
    throw invalid(
      `the owner's id has ${request.owner.length} characters; expected a random one of ${OWNER_MIN} at least`,
    );
  }
}

export function leasesService(context: CallContext, view: LeaseView) {
  const { shares } = context;
  const checked: LeaseCalls = {
    acquire: (request, signal, party) => {
      checkOwned(request);
      const { ttlMs, waitMs } = request;
      if (ttlMs < TTL_MIN_MS || ttlMs > TTL_MAX_MS) {
        throw invalid(`the time to live is ${ttlMs} ms; expected ${TTL_MIN_MS} to ${TTL_MAX_MS} ms`);
      }
      if (waitMs > WAIT_MAX_MS) throw invalid(`the wait is ${waitMs} ms; expected at most ${WAIT_MAX_MS} ms`);
      checkText(request.note, "the note");
      return shares.acquire.during(party, () => view.acquire(request, signal));
    },
    keepAlive: (request, party) => {
      checkOwned(request);
      checkToken(request.token, "Acquire");
      return shares.keepAlive.during(party, () => view.keepAlive(request));
    },
    release: (request, party) => {
      checkOwned(request);
      checkToken(request.token, "Acquire");
      return shares.release.during(party, () => view.release(request));
    },
  };
  return {
    acquire: unary(context, LEASES.acquire, checked.acquire),
    keepAlive: bidirectional(context, LEASES.keepAlive, KEEPALIVES_PENDING_MAX, checked.keepAlive),
    release: unary(context, LEASES.release, (request, _, party) => checked.release(request, party)),
    calls: callStreams(context, checked),
    watch: streaming(
      context,
      LEASES.watch,
      ({ name, needsLeader }, out) => {
        const stop = view.watch(checkName(name, "the name of the lease", true), (state) => out.send(state));
        if (!needsLeader) return stop;
        const unlisten = view.onLeaderless(() =>
          out.fail(new LeaseholdError("unavailable", "this node has no leader; ask another node")),
        );
        return () => {
          stop();
          unlisten();
        };
      },
      STATES_UNREAD_MAX,
    ),
  };
}
