/**
 * Lets one thread call the methods of another's objects. Arguments and results are plain data. The last
 * argument may also be a signal, or a callback if the method returns a function that unsubscribes it.
 */
import { assert, type ErrorCode, LeaseholdError } from "../../errors.ts";
import { Cancellation } from "../cancellation.ts";
import type { Remote, Subscription } from "../port.ts";
import { Batches, type Port } from "./batches.ts";

type CallType = "call" | "abortable" | "cancellable" | "subscribe";
/** Tuples, because the names of an object's fields would be copied with every item. */
type Item =
  | readonly [type: CallType, id: number, object: string, method: string, args: unknown[]]
  | readonly [type: "cancel", id: number]
  | readonly [type: "result" | "event", id: number, value: unknown]
  | readonly [type: "error", id: number, code: ErrorCode | null, text: string];

type Methods = Readonly<Record<string, (...args: unknown[]) => unknown>>;

interface Caller {
  readonly onValue: (value: unknown) => void;
  readonly onError: (error: Error) => void;
}

/** `Theirs` names the objects of the other thread. */
export class Bridge<Theirs> {
  readonly #batches: Batches<Item>;
  readonly #objects = new Map<string, Methods>();
  readonly #callers = new Map<number, Caller>();
  /** How to cancel each call of the other thread. */
  readonly #served = new Map<number, () => void>();
  readonly #onBacklog: (items: number) => void;
  #nextId = 1;
  #closedBy: Error | null = null;

  /** `onBacklog` is called with each event, because nothing else bounds the events of a subscription. */
  constructor(port: Port, onBacklog: (items: number) => void = () => {}) {
    this.#onBacklog = onBacklog;
    this.#batches = new Batches<Item>(port, {
      onItem: (item) => this.#take(item),
      onUnsendable: ([type, id], error) => {
        if (type === "result" || type === "event") this.#batches.send(failure(id, error));
        else this.#take(failure(id, error));
      },
    });
  }

  get backlog(): number {
    return this.#batches.backlog;
  }

  /** Lets the other thread call these objects. */
  offer(objects: object): void {
    for (const [name, object] of Object.entries(objects)) this.#objects.set(name, object as Methods);
  }

  /** Stands for an object of the other thread. The methods in `local` run here instead. */
  remote<Name extends keyof Theirs & string>(
    object: Name,
    local: Partial<Remote<Theirs[Name]>> = {},
  ): Remote<Theirs[Name]> {
    const methods: Record<string, unknown> = { ...local };
    return new Proxy(methods, {
      get: (_, method: string) => {
        methods[method] ??= (...args: unknown[]) => this.#call(object, method, args);
        return methods[method];
      },
    }) as Remote<Theirs[Name]>;
  }

  /** Cancels the calls of the other thread, and fails those of this one with `error`. */
  close(error: Error): void {
    this.#closedBy = error;
    this.#batches.close();
    for (const cancel of this.#served.values()) cancel();
    this.#served.clear();
    for (const { onError } of this.#callers.values()) onError(error);
    this.#callers.clear();
  }

  #call(object: string, method: string, args: unknown[]): Promise<unknown> | Subscription {
    const id = this.#nextId++;
    const last = args.at(-1);
    const begin = (type: CallType, caller: Caller): void => {
      if (this.#closedBy !== null) caller.onError(this.#closedBy);
      else this.#callers.set(id, caller);
      this.#batches.send([type, id, object, method, type === "call" ? args : args.slice(0, -1)]);
    };
    if (typeof last === "function") {
      const onValue = last as Caller["onValue"];
      const failed = new Promise<Error>((onError) => begin("subscribe", { onValue, onError }));
      const stop = (): void => {
        this.#callers.delete(id);
        this.#batches.send(["cancel", id]);
      };
      return Object.assign(stop, { failed });
    }
    return new Promise((onValue, onError) => {
      if (!(last instanceof AbortSignal || last instanceof Cancellation))
        return begin("call", { onValue, onError });
      begin(last instanceof Cancellation ? "cancellable" : "abortable", { onValue, onError });
      const cancel = (): void => {
        if (this.#callers.has(id)) this.#batches.send(["cancel", id]);
      };
      if (last.aborted) cancel();
      else last.addEventListener("abort", cancel);
    });
  }

  #take(item: Item): void {
    const id = item[1];
    switch (item[0]) {
      case "call":
      case "abortable":
      case "cancellable":
      case "subscribe":
        try {
          this.#serve(...item);
        } catch (error) {
          this.#answer(failure(id, error));
        }
        return;
      case "cancel":
        this.#served.get(id)?.();
        this.#served.delete(id);
        return;
      case "event":
        this.#callers.get(id)?.onValue(item[2]);
        return;
      case "result":
        this.#callers.get(id)?.onValue(item[2]);
        this.#callers.delete(id);
        return;
      case "error": {
        const [, , code, text] = item;
        this.#callers.get(id)?.onError(code === null ? new Error(text) : new LeaseholdError(code, text));
        this.#callers.delete(id);
        return;
      }
    }
  }

  #serve(type: CallType, id: number, name: string, methodName: string, args: unknown[]): void {
    const object = this.#objects.get(name);
    const method = object?.[methodName];
    assert(method !== undefined, () => `the other thread offers ${name}.${methodName}`);
    if (type === "subscribe") {
      const stop = method.call(object, ...args, (value: unknown) => {
        this.#batches.send(["event", id, value]);
        this.#onBacklog(this.backlog);
      });
      this.#served.set(id, stop as () => void);
      return;
    }
    if (type !== "call") {
      const gone = type === "cancellable" ? new Cancellation() : new AbortController();
      this.#served.set(id, () => gone.abort());
      args.push(gone instanceof Cancellation ? gone : gone.signal);
    }
    const result = method.apply(object, args);
    // A result that is there now must not be overtaken by the event of a later change.
    if (!(result instanceof Promise)) this.#answer(["result", id, result]);
    else {
      result.then(
        (value) => this.#answer(["result", id, value]),
        (error: unknown) => this.#answer(failure(id, error)),
      );
    }
  }

  #answer(item: Item): void {
    this.#served.delete(item[1]);
    this.#batches.send(item);
  }
}

function failure(id: number, error: unknown): Item {
  if (error instanceof LeaseholdError) return ["error", id, error.code, error.message];
  return ["error", id, null, (error instanceof Error && error.stack) || String(error)];
}
