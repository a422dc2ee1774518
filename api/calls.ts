/**
 * The handling that all API calls share. A request is size-checked and decoded within the loop budget. An
 * error becomes a gRPC status. A stream is dropped when its client does not read the replies.
 */

import {
  type MethodDefinition,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
  status,
} from "@grpc/grpc-js";
import { LeaseholdError } from "../errors.ts";
import type { Access } from "./access.ts";
import type { LoopBudget } from "./loopbudget.ts";
import type { Method } from "./methods.ts";
import type { Subscription } from "./port.ts";
import type { makeShares, Party } from "./shares.ts";
import { invalid } from "./validation.ts";

/** A request is small; only a document may be large. */
export const REQUEST_BYTES_MAX = 64 * 1024;
export const DOCUMENT_BYTES_MAX = 4 * 1024 * 1024;
/** The server-wide limit: a document plus the other fields of its request. */
export const MESSAGE_BYTES_MAX = DOCUMENT_BYTES_MAX + REQUEST_BYTES_MAX;
/** Replies that a client may leave unread before it is dropped. */
const UNREAD_MAX = 256;
/** What a queued reply takes of the heap, beside its bytes. */
const QUEUED_REPLY_BYTES = 256;

export interface CallContext {
  readonly turns: LoopBudget;
  readonly access: Access;
  readonly shares: ReturnType<typeof makeShares>;
  /** Logs an unexpected error. */
  readonly note: (text: string) => void;
  /** One function for each open stream, which ends it with an error. */
  readonly open: Set<(error: LeaseholdError) => void>;
}

export interface Refusal {
  readonly code: status;
  readonly details: string;
}

/** Makes grpc-js pass raw bytes, so that decoding happens within the loop budget. */
export function asBytes(method: {
  path: string;
  requestStream: boolean;
  responseStream: boolean;
}): MethodDefinition<Buffer, Buffer> {
  const same = (bytes: Buffer): Buffer => bytes;
  return {
    path: method.path,
    requestStream: method.requestStream,
    responseStream: method.responseStream,
    requestSerialize: same,
    requestDeserialize: same,
    responseSerialize: same,
    responseDeserialize: same,
  };
}

const BUSY: Refusal = {
  code: status.RESOURCE_EXHAUSTED,
  details: "this node has too many calls to answer; retry later or use another node",
};

/** The answer to one request; `signal` aborts when the client has gone. */
export function unary<Request, Reply>(
  context: CallContext,
  method: Method<Request, Reply>,
  answer: (request: Request, signal: AbortSignal, party: Party) => Reply | Buffer | Promise<Reply | Buffer>,
  bytesMax = REQUEST_BYTES_MAX,
) {
  return (call: ServerUnaryCall<Buffer, Buffer>, reply: sendUnaryData<Buffer>): void => {
    const gone = new AbortController();
    call.on("cancelled", () => gone.abort());
    const refuse = (error: unknown): void => reply(refusalOf(context, error));
    if (call.request.length > bytesMax) {
      refuse(tooLarge(call.request.length, bytesMax)); // before queueing, to free its memory
      return;
    }
    const taken = context.turns.run(() => {
      if (gone.signal.aborted) return;
      const send = (value: Reply | Buffer): void =>
        reply(null, Buffer.isBuffer(value) ? value : method.responseSerialize(value));
      try {
        const request = admitted(context, call, method, call.request, bytesMax);
        const party = context.access.partyOf(call.getPeer());
        // The engine works on after a cancellation, so the call counts until it has answered.
        context.shares.calls
          .during(party, async () => answer(request, gone.signal, party))
          .then(send)
          .catch(refuse);
      } catch (error) {
        refuse(error);
      }
    });
    if (!taken) reply(BUSY);
  };
}

/** Replies on their way to one client. */
export interface Outflow<Reply> {
  /** Never blocks. A client that leaves too many unread is dropped. */
  send(reply: Reply): void;
  end(): void;
  fail(error: unknown): void;
  /** The number of replies that the client has not read yet. */
  readonly unread: number;
}

/** Streams replies to one request. `begin` returns a clean-up function, called once when the stream ends. */
export function streaming<Request, Reply>(
  context: CallContext,
  method: Method<Request, Reply>,
  begin: (request: Request, out: Outflow<Reply>, party: Party) => Subscription,
  unreadMax = UNREAD_MAX,
) {
  return (call: ServerWritableStream<Buffer, Buffer>): void => {
    const opened = openStream(context, call, method, unreadMax);
    if (opened === null) return;
    const taken = context.turns.run(() => {
      if (opened.isOver()) return;
      try {
        opened.whenOver(begin(admitted(context, call, method, call.request), opened.out, opened.party));
      } catch (error) {
        opened.out.fail(error);
      }
    });
    if (!taken) call.emit("error", BUSY);
  };
}

/** Answers each request of a stream with one reply, in order of completion. */
export function bidirectional<Request, Reply>(
  context: CallContext,
  method: Method<Request, Reply>,
  underwayMax: number,
  answer: (request: Request, party: Party) => Promise<Reply>,
) {
  return (call: ServerDuplexStream<Buffer, Buffer>): void => {
    const opened = openStream(context, call, method, underwayMax);
    if (opened === null) return;
    const { out } = opened;
    let underway = 0;
    let finished = false;
    const settle = (): void => {
      underway -= 1;
      if (finished && underway === 0) out.end();
    };
    call.on("data", (bytes: Buffer) => {
      underway += 1;
      if (underway > underwayMax) {
        out.fail(
          new LeaseholdError(
            "busy",
            `expected at most ${underwayMax} requests without an answer on a stream`,
          ),
        );
        return;
      }
      const taken = context.turns.run(() => {
        if (opened.isOver()) return;
        try {
          answer(admitted(context, call, method, bytes), opened.party)
            .then((reply) => {
              if (opened.isOver()) return;
              out.send(reply);
              settle();
            })
            .catch((error: unknown) => out.fail(error));
        } catch (error) {
          out.fail(error);
        }
      });
      if (!taken) call.emit("error", BUSY);
    });
    call.on("end", () => {
      finished = true;
      if (underway === 0) out.end();
    });
  };
}

export function openStream<Request, Reply>(
  context: CallContext,
  call: ServerWritableStream<Buffer, Buffer> | ServerDuplexStream<Buffer, Buffer>,
  method: Method<Request, Reply>,
  unreadMax: number,
) {
  const party = context.access.partyOf(call.getPeer());
  // A stream that has failed keeps its place and its replies until the client has read them or has gone.
  const held = new Set<() => void>();
  try {
    held.add(context.shares.streams.take(party));
  } catch (error) {
    call.emit("error", refusalOf(context, error));
    return null;
  }
  const write = (bytes: Buffer): void => {
    if (call.writableLength === 0) return void call.write(bytes);
    const giveBack = context.shares.queuedBytes.take(party, bytes.length + QUEUED_REPLY_BYTES);
    held.add(giveBack);
    call.write(bytes, () => held.delete(giveBack) && giveBack());
  };
  let over = false;
  let stop = (): void => {};
  const finish = (): boolean => {
    if (over) return false;
    over = true;
    context.open.delete(out.fail);
    stop();
    return true;
  };
  // grpc-js emits this at the end of every call.
  call.on("cancelled", () => {
    finish();
    for (const giveBack of held) giveBack();
  });
  const out: Outflow<Reply> = {
    send: (reply) => {
      if (over) return;
      if (call.writableLength >= unreadMax) {
        const text = `${unreadMax} replies wait to be read, so the stream was dropped; read faster and call again`;
        out.fail(new LeaseholdError("busy", text));
        return;
      }
      try {
        write(Buffer.isBuffer(reply) ? reply : method.responseSerialize(reply));
      } catch (error) {
        out.fail(error);
      }
    },
    end: () => {
      if (finish()) call.end();
    },
    fail: (error) => {
      if (finish()) call.emit("error", refusalOf(context, error));
    },
    get unread() {
      return call.writableLength;
    },
  };
  context.open.add(out.fail);
  return {
    out,
    party,
    isOver: () => over,
    whenOver: (how: Subscription): void => {
      void how.failed?.then(out.fail);
      if (over) how();
      else stop = how;
    },
  };
}

/** The decoded request, if the client may make it. */
const admitted = <Request, Reply>(
  context: CallContext,
  call: { getPeer(): string },
  method: Method<Request, Reply>,
  bytes: Buffer,
  bytesMax = REQUEST_BYTES_MAX,
): Request => context.access.admit(call.getPeer(), method, decode(method, bytes, bytesMax));

const tooLarge = (length: number, max: number): LeaseholdError =>
  invalid(`the request has ${length} bytes; expected at most ${max}`);

export function decode<Request>(
  method: { readonly path: string; requestDeserialize(bytes: Buffer): Request },
  bytes: Buffer,
  max: number,
): Request {
  if (bytes.length > max) throw tooLarge(bytes.length, max);
  try {
    return method.requestDeserialize(bytes);
  } catch {
    throw invalid(`the request is not a valid message for ${method.path}; check the client's version`);
  }
}

export function refusalOf(context: CallContext, error: unknown): Refusal {
  if (!(error instanceof LeaseholdError)) {
    context.note(`a call of the API failed: ${error instanceof Error ? error.stack : String(error)}`);
    return { code: status.INTERNAL, details: "the daemon had an internal error; see its log" };
  }
  const details = error.message.slice(0, 2000);
  switch (error.code) {
    case "invalid-argument":
    case "config-invalid":
      return { code: status.INVALID_ARGUMENT, details };
    case "unavailable":
    case "not-leader":
      return { code: status.UNAVAILABLE, details };
    case "not-found":
      return { code: status.NOT_FOUND, details };
    case "refused":
      return { code: status.FAILED_PRECONDITION, details };
    case "forbidden":
      return { code: status.PERMISSION_DENIED, details };
    case "busy":
      return { code: status.RESOURCE_EXHAUSTED, details };
    default:
      return { code: status.INTERNAL, details };
  }
}
