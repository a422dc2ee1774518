/**
 * Leases.Calls: many calls on one stream. Each is checked, limited and answered by itself, as its unary form
 * would be. The answers of one turn leave as one message.
 */
import type { ServerDuplexStream } from "@grpc/grpc-js";
import { LeaseholdError } from "../errors.ts";
import { type CallContext, decode, openStream, REQUEST_BYTES_MAX, refusalOf } from "./calls.ts";
import { Cancellation, type Gone } from "./cancellation.ts";
import type {
  AcquireReply,
  AcquireRequest,
  KeepAliveReply,
  KeepAliveRequest,
  LeaseAnswer,
  LeaseCall,
  ReleaseReply,
  ReleaseRequest,
} from "./messages.ts";
import { LEASES } from "./methods.ts";
import type { Party } from "./shares.ts";
import { invalid } from "./validation.ts";

type Stream = ServerDuplexStream<Buffer, Buffer>;
/** They check a request, and count it against the party's share. */
export interface LeaseCalls {
  acquire(request: AcquireRequest, gone: Gone, party: Party): Promise<AcquireReply>;
  release(request: ReleaseRequest, party: Party): Promise<ReleaseReply>;
  keepAlive(request: KeepAliveRequest, party: Party): Promise<KeepAliveReply>;
}

const CALLS_PER_MESSAGE_MAX = 1024;
/** Answers that a client may leave unread before its stream is dropped. */
const UNREAD_MAX = 8192;

export function callStreams(context: CallContext, calls: LeaseCalls): (stream: Stream) => void {
  return (stream) => {
    const client = stream.getPeer();
    const party = context.access.partyOf(client);
    const admit = <Request>(kind: keyof LeaseCalls, request: Request): Request =>
      context.access.admit(client, LEASES[kind], request);
    serve(context, stream, async ({ id, acquire, release, keepAlive }, gone) => {
      if ([acquire, release, keepAlive].filter(Boolean).length > 1)
        throw invalid("a call has one request, not several");
      if (acquire) return { id, acquire: await calls.acquire(admit("acquire", acquire), gone, party) };
      if (release) return { id, release: await calls.release(admit("release", release), party) };
      if (keepAlive) return { id, keepAlive: await calls.keepAlive(admit("keepAlive", keepAlive), party) };
      throw invalid("the call has no request that this daemon knows; check the client's version");
    });
  };
}

function serve(
  context: CallContext,
  stream: Stream,
  answer: (call: LeaseCall, gone: Cancellation) => Promise<LeaseAnswer>,
): void {
  const opened = openStream(context, stream, LEASES.calls, UNREAD_MAX);
  if (opened === null) return;
  const { out } = opened;
  const underway = new Map<number, Cancellation>();
  const answers: LeaseAnswer[] = [];
  /** The number of answers in each unread message, oldest first, and their sum. */
  const sizes: number[] = [];
  let unread = 0;
  const flush = (): void => {
    while (sizes.length > out.unread) unread -= sizes.shift()!;
    if (unread > UNREAD_MAX)
      out.fail(
        new LeaseholdError("busy", `${UNREAD_MAX} answers wait to be read, so the stream was dropped`),
      );
    if (answers.length > 0) {
      sizes.push(answers.length);
      unread += answers.length;
      out.send({ answers: answers.splice(0) });
    }
    if (stream.readableEnded && underway.size === 0) out.end();
  };
  const settle = (settled: LeaseAnswer): void => {
    underway.delete(settled.id);
    if (answers.push(settled) === 1) process.nextTick(flush);
  };
  const begin = (call: LeaseCall): void => {
    const { id } = call;
    if (underway.has(id)) throw invalid(`call ${id} is under way already; give each call a new id`);
    const gone = new Cancellation();
    underway.set(id, gone);
    answer(call, gone).then(settle, (error: unknown) => settle({ id, ...refusalOf(context, error) }));
  };
  opened.whenOver(() => {
    for (const gone of underway.values()) gone.abort();
  });
  stream.on("end", flush);
  stream.on("data", (bytes: Buffer) => {
    if (opened.isOver()) return;
    try {
      const { calls } = decode(LEASES.calls, bytes, REQUEST_BYTES_MAX);
      if (calls.length > CALLS_PER_MESSAGE_MAX)
        throw invalid(`the message has ${calls.length} calls; expected at most ${CALLS_PER_MESSAGE_MAX}`);
      for (const call of calls) {
        if (call.cancel) underway.get(call.id)?.abort();
        else begin(call);
      }
    } catch (error) {
      out.fail(error);
    }
  });
}
