/**
 * Keeps the heartbeat keys of all nodes equal. The peer streams do not depend on these keys, so a node that
 * has missed a rotation gets the newest state when its first stream is up (K2).
 */
import type { NodeId } from "../../consensus/core/types.ts";
import type { PeerCalls } from "../../consensus/transport/calls.ts";
import type { Note } from "../../consensus/transport/dropcounters.ts";
import { messageOf } from "../../errors.ts";
import type { Keyring } from "../../identity/keyring.ts";
import { formatKeyState, type KeyState, parseKeyState, versionOf } from "../../identity/rotation.ts";

export interface KeyExchangeDeps {
  readonly self: NodeId;
  readonly keyring: Keyring;
  readonly calls: PeerCalls;
  /** The nodes of the document. */
  readonly nodes: () => readonly NodeId[];
  readonly save: (state: KeyState) => Promise<void>;
  readonly note: Note;
}

const TOPIC = "heartbeat-keys";

export class KeyExchange {
  readonly #deps: KeyExchangeDeps;
  #state: KeyState;
  #saved: KeyState;
  #saving: Promise<void> = Promise.resolve();

  constructor(deps: KeyExchangeDeps, state: KeyState) {
    this.#deps = deps;
    this.#state = state;
    this.#saved = state;
    deps.keyring.use(state.keys);
    deps.calls.serve(TOPIC, async (from, body) => {
      if (!this.#trusts(from)) throw new Error(`${deps.self} does not know ${from} as a node of the cluster`);
      await this.adopt(parseKeyState(String(body), `the keys from ${from}`));
      return versionOf(this.#state);
    });
  }

  get state(): KeyState {
    return this.#state;
  }

  /** Sends this node's state without waiting for an answer. */
  offer(node: NodeId): void {
    if (this.#state.step > 0 && node !== this.#deps.self && this.#trusts(node))
      this.#deps.calls.tell(node, TOPIC, formatKeyState(this.#state));
  }

  /** Whether the node has exactly this state on its disk. Throws as `PeerCalls.ask` does. */
  async confirm(node: NodeId, state: KeyState): Promise<boolean> {
    if (!this.#trusts(node)) return true;
    return (await this.#deps.calls.ask(node, TOPIC, formatKeyState(state))) === versionOf(state);
  }

  /** Uses and passes on a newer state. Resolves when the state in use is durable. */
  adopt(state: KeyState): Promise<void> {
    if (versionOf(state) > versionOf(this.#state)) {
      const { keyring, note, nodes } = this.#deps;
      this.#state = state;
      keyring.use(state.keys);
      const [signing, other] = state.keys.map(({ id }) => id.toString(16).padStart(8, "0"));
      note(
        "info",
        `heartbeats are signed with the key of id ${signing}${other ? `; ${other} is accepted too` : ""}`,
      );
      for (const node of nodes()) this.offer(node);
    }
    const save = () => this.#save();
    this.#saving = this.#saving.then(save, save);
    return this.#saving;
  }

  async #save(): Promise<void> {
    const state = this.#state;
    if (state === this.#saved) return;
    try {
      await this.#deps.save(state);
      this.#saved = state;
    } catch (error) {
      const text = `${this.#deps.self} cannot save the heartbeat key (${messageOf(error)}); make its secrets writable`;
      this.#deps.note("warn", text);
      throw new Error(text);
    }
  }

  /** The document of a node that was away may still name a removed node (K3). */
  #trusts(node: NodeId): boolean {
    return this.#deps.nodes().includes(node) && !this.#state.without.includes(node);
  }
}
