/** The guest's connection. The secret leaves only after the inviter has proved that it has the authority. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { connect, type DetailedPeerCertificate } from "node:tls";
import { LeaseholdError, messageOf } from "../../errors.ts";
import { INVITER_ORGANIZATION } from "../../identity/authority.ts";
import { type Code, fingerprintOf, JOIN_PORT } from "./code.ts";
import { Conversation, refused } from "./conversation.ts";
import { type Offer, PROTOCOL } from "./messages.ts";

const CONNECT_MS = 8_000;
const OFFER_MS = 30_000;

/** `target` is HOST or HOST:PORT. */
export async function visit(
  target: string,
  code: Code,
  clock: () => number = Date.now,
): Promise<{ conversation: Conversation; offer: Offer }> {
  const [, host, written] = /^([^:\s]+)(?::(\d{1,5}))?$/.exec(target) ?? [];
  const port = Number(written ?? JOIN_PORT);
  if (host === undefined || port < 1 || port > 65_535)
    throw new LeaseholdError("invalid-argument", `expected HOST or HOST:PORT, not "${target}"`);
  // The guest has no authority to give to TLS. `isInviter` verifies the chain against the code.
  const socket = connect({ host, port, minVersion: "TLSv1.3", rejectUnauthorized: false });
  try {
    await once(socket, "secureConnect", { signal: AbortSignal.timeout(CONNECT_MS) });
  } catch (cause) {
    socket.destroy();
    throw new LeaseholdError("unreachable", describeFailure(host, port, cause), { cause });
  }
  if (!isInviter(socket.getPeerCertificate(true), code)) {
    socket.destroy();
    throw refused(
      `the code is wrong for ${host}: that machine has another authority than the code names, so nothing ` +
        "was sent to it. Copy the newest line again. If the line is right, another machine answers in its place",
    );
  }
  const conversation = new Conversation(socket);
  conversation.trust();
  conversation.send({ type: "hello", protocol: PROTOCOL, secret: code.secret, clock: clock() });
  const { offer } = await conversation.expect(["offer"], OFFER_MS);
  return { conversation, offer };
}

/** The organization matters: the authority has also signed the certificates of clients and removed nodes. */
function isInviter(
  { raw, subject, issuerCertificate }: Partial<DetailedPeerCertificate>,
  code: Code,
): boolean {
  if (raw === undefined || issuerCertificate === undefined) return false;
  const authority = new X509Certificate(issuerCertificate.raw);
  return (
    fingerprintOf(authority) === code.fingerprint &&
    new X509Certificate(raw).verify(authority.publicKey) &&
    subject?.O === INVITER_ORGANIZATION
  );
}

function describeFailure(host: string, port: number, cause: unknown): string {
  switch ((cause as NodeJS.ErrnoException).code) {
    case "ECONNREFUSED":
      return (
        `${host} refuses TCP port ${port}. Either the code has expired or is used up, or a firewall rejects ` +
        "that port. `leasehold create` must still run there; `leasehold node invite NAME` makes a new code"
      );
    case "ENETUNREACH":
      return (
        `no interface of this machine has an address or a route that leads to ${host}. ` +
        "Give the interface its stationary address (`ip address` lists them), and join again"
      );
    case "ABORT_ERR":
    case "EHOSTUNREACH":
      return `${host} does not answer on TCP port ${port}. Check the address, and open that port in its firewall`;
    default:
      return `cannot connect to ${host} on TCP port ${port}: ${messageOf(cause)}`;
  }
}
