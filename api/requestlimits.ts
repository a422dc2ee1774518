/**
 * Limits the number and age of calls whose request has not arrived. A partial message stays in memory, and a
 * client could begin many without finishing them. The client with the most such calls loses its oldest,
 * because a normal client sends its request at once.
 */
import {
  ResponderBuilder,
  ServerInterceptingCall,
  type ServerInterceptor,
  ServerListenerBuilder,
  status,
} from "@grpc/grpc-js";

export interface RequestLimitOptions {
  /** Calls without a request, over all clients. It exceeds the limit on calls of one connection. */
  readonly waitingMax?: number;
  readonly patienceMs?: number;
}

type End = (code: status, details: string) => void;

function oldestOfGreediest(waiting: ReadonlyMap<End, string>): End | undefined {
  const counts = new Map<string, number>();
  for (const client of waiting.values()) counts.set(client, (counts.get(client) ?? 0) + 1);
  const most = Math.max(...counts.values());
  return [...waiting].find(([, client]) => counts.get(client) === most)?.[0];
}

export function boundRequests({
  waitingMax = 192,
  patienceMs = 10_000,
}: RequestLimitOptions = {}): ServerInterceptor {
  /** For each waiting call, the function that ends it and its client. The oldest is first. */
  const waiting = new Map<End, string>();
  return (_method, call) => {
    let timer: NodeJS.Timeout | null = null;
    const end = (code: status, details: string): void => {
      came();
      call.sendStatus({ code, details });
    };
    const came = (): void => {
      if (timer === null) return;
      clearTimeout(timer);
      timer = null;
      waiting.delete(end);
    };
    const listener = new ServerListenerBuilder()
      .withOnReceiveMetadata((metadata, next) => {
        if (waiting.size >= waitingMax) {
          oldestOfGreediest(waiting)?.(
            status.RESOURCE_EXHAUSTED,
            `${waitingMax} calls lack their request; send the request at once`,
          );
        }
        const late = `the request did not come within ${patienceMs} ms`;
        timer = setTimeout(() => end(status.DEADLINE_EXCEEDED, late), patienceMs);
        waiting.set(end, call.getPeer());
        next(metadata);
      })
      .withOnReceiveMessage((message, next) => {
        came();
        next(message);
      })
      .withOnReceiveHalfClose((next) => {
        came();
        next();
      })
      .withOnCancel(came)
      .build();
    const responder = new ResponderBuilder()
      .withStart((next) => next(listener))
      .withSendStatus((given, next) => {
        came();
        next(given);
      })
      .build();
    return new ServerInterceptingCall(call, responder);
  };
}
