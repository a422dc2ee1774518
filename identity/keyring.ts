/** The heartbeat keys of a running node. A rotation changes them. */
import type { HeartbeatKey } from "../consensus/transport/packet.ts";

export class Keyring {
  #keys: readonly HeartbeatKey[];
  readonly #listeners = new Set<(keys: readonly HeartbeatKey[]) => void>();

  constructor(keys: readonly HeartbeatKey[]) {
    this.#keys = keys;
  }

  /** The first signs; all are accepted. */
  get keys(): readonly HeartbeatKey[] {
    return this.#keys;
  }

  use(keys: readonly HeartbeatKey[]): void {
    this.#keys = keys;
    for (const listener of this.#listeners) listener(keys);
  }

  /** Returns a function that stops listening. */
  onChange(listener: (keys: readonly HeartbeatKey[]) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}
