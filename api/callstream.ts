/**
 * Leases.Calls: many calls on one stream. Each is checked, limited and answered by itself, as its unary form
 * would be. The answers of one turn leave as one message.
 */
import type { ServerDuplexStream } from "@grpc/grpc-js";
import { LeaseholdError } from "../errors.ts";
import { type CallContext, decode, openStream, REQUEST_BYTES_MAX, refusalOf } from "./calls.ts";
import { Cancellation } from "./cancellation.ts";
import type { LeaseAnswer, LeaseCall } from "./messages.ts";
import { LEASES } from "./methods.ts";
import type { LeaseView } from "./port.ts";
import { invalid } from "./validation.ts";

type Stream = ServerDuplexStream<Buffer, Buffer>;
type Handlers = Pick<LeaseView, "acquire" | "release" | "keepAlive">;

/** Calls of one kind under way, over all streams of a client. Waiting for leases never blocks their renewal. */
const UNDERWAY_MAX = { acquire: 512, release: 512, keepAlive: 1024 };
const CALLS_PER_MESSAGE_MAX = 1024;
/** Answers that a client may leave unread before its stream is dropped. */
const UNREAD_MAX = 8192;

class Quota {
  readonly #underway = {
    acquire: new Map<string, number>(),
    release: new Map<string, number>(),
    keepAlive: new Map<string, number>(),
  };

  async within<Reply>(client: string, kind: keyof Handlers, call: () => Promise<Reply>): Promise<Reply> {
    const underway = this.#underway[kind];
    const before = underway.get(client) ?? 0;
    if (before >= UNDERWAY_MAX[kind])
      throw new LeaseholdError(
        "busy",
        `this client has ${before} calls under way already; wait for some of them`,
      );
    underway.set(client, before + 1);
    try {
      return await call();
    } finally {
      const left = underway.get(client)! - 1;
      if (left > 0) underway.set(client, left);
      else underway.delete(client);
    }
  }
}

export function callStreams(context: CallContext, handlers: Handlers): (stream: Stream) => void {
  const quota = new Quota();
  return (stream) => {
    const client = stream.getPeer();
    const admit = <Request>(kind: keyof Handlers, request: Request): Request =>
      context.access.admit(client, LEASES[kind], request);
    serve(context, stream, async ({ id, acquire, release, keepAlive }, gone) => {
      if ([acquire, release, keepAlive].filter(Boolean).length > 1)
        throw invalid("a call has one request, not several");
      if (acquire)
        return {
          id,
          acquire: await quota.within(client, "acquire", () =>
            handlers.acquire(admit("acquire", acquire), gone),
          ),
        };
      if (release)
        return {
          id,
          release: await quota.within(client, "release", () => handlers.release(admit("release", release))),
        };
      if (keepAlive)
        return {
          id,
          keepAlive: await quota.within(client, "keepAlive", () =>
            handlers.keepAlive(admit("keepAlive", keepAlive)),
          ),
        };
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
