/** The ledger's list of clients' keys, as the API reads and changes it. */
import type { ChangeKeyRequest, KeyList } from "../../api/keymessages.ts";
import type { Entry, Position } from "../../consensus/core/types.ts";
import { changeKeys, KEYS_FROM_LEVEL, type KeyCommand } from "../../consensus/ledger/keys.ts";
import type { Batch, ClusterDocument } from "../../consensus/ledger/types.ts";
import { newestDocument } from "../../consensus/logdocuments.ts";
import { LeaseholdError } from "../../errors.ts";
import { type Proposer, proposeAndWait, refusalIn } from "../operations/proposal.ts";
import { isAhead } from "../storage/replay.ts";

export class KeyRegister {
  readonly #proposer: Proposer;
  /** After a start the log is applied only when a leader is heard. A revoked key must not work until then. */
  readonly #stored: readonly (Position & { readonly at: number; readonly command: KeyCommand })[];
  /** Nor must the key of a removed node. */
  readonly #storedNodes: readonly (Position & Pick<ClusterDocument, "nodes">)[];

  /** `stored` is the log as this daemon found it on its disk. */
  constructor(proposer: Proposer, stored: readonly Entry[]) {
    this.#proposer = proposer;
    this.#stored = stored.flatMap(({ index, term, payload }) => {
      if (payload.type !== "command") return [];
      const { at, commands } = payload.command as Batch;
      return commands.flatMap((command) => (command.type === "key" ? [{ index, term, at, command }] : []));
    });
    this.#storedNodes = stored.flatMap((entry) => {
      const nodes = newestDocument([entry])?.nodes;
      return nodes === undefined ? [] : [{ index: entry.index, term: entry.term, nodes }];
    });
  }

  #retired(): string[] {
    const ledger = this.#proposer.ledger();
    const ahead = this.#storedNodes.filter((entry) => isAhead(entry, ledger));
    const retired = new Set(ledger.retired);
    const newest = ahead.at(-1);
    if (newest === undefined) return [...retired];
    for (const { name } of [ledger.document, ...ahead].flatMap((each) => each?.nodes ?? []))
      if (newest.nodes.every((node) => node.name !== name)) retired.add(name);
    return [...retired];
  }

  #unapplied() {
    const ledger = this.#proposer.ledger();
    return this.#stored.filter((entry) => isAhead(entry, ledger));
  }

  list(): KeyList {
    const ledger = this.#proposer.ledger();
    let keys = ledger.keys ?? [];
    for (const { command, at } of this.#unapplied()) {
      const outcome = changeKeys(keys, command, at);
      if ("keys" in outcome) keys = outcome.keys;
    }
    return { keys, retired: this.#retired() };
  }

  /** Reports the list at once, and then whenever it may have changed. */
  watch(listener: (list: KeyList) => void): () => void {
    let seen: readonly unknown[] | null = null;
    const look = (): void => {
      const { keys } = this.#proposer.ledger();
      const state = [keys, this.#retired().join(), this.#unapplied().length];
      if (seen?.every((part, at) => part === state[at])) return;
      seen = state;
      listener(this.list());
    };
    look();
    return this.#proposer.onChange(look);
  }

  async change(request: ChangeKeyRequest): Promise<KeyList> {
    const { level, document } = this.#proposer.ledger();
    if (document === null) throw new LeaseholdError("unavailable", "this node has not heard a leader yet");
    if (level < KEYS_FROM_LEVEL) {
      throw new LeaseholdError(
        "refused",
        `rights and revocation need level ${KEYS_FROM_LEVEL}, because an older daemon gives every key all ` +
          "rights. Upgrade all nodes, and run: leasehold upgrade finish",
      );
    }
    const verdict = await proposeAndWait(this.#proposer, [{ type: "key", ...request }]);
    if (!verdict.ok) throw new LeaseholdError("unavailable", `${verdict.reason}; ask again`);
    const refused = refusalIn(verdict.events);
    if (refused !== null && refused.code !== "duplicate") throw new LeaseholdError("refused", refused.detail);
    return this.list();
  }
}
