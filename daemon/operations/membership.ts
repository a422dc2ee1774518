/**
 * Adds, removes, promotes and demotes nodes. Each operation edits the document, then waits until the leader
 * has changed the Raft configuration to match. Finished steps are skipped, so a retry resumes.
 */

import type { ChangeNodesRequest, Progress } from "../../api/messages.ts";
import { isMember, isVoter } from "../../consensus/core/config.ts";
import { type Configuration, type NodeId, nodeId } from "../../consensus/core/types.ts";
import { activeFault } from "../../consensus/ledger/activemembers.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import { shotFault } from "../../consensus/ledger/shots.ts";
import type { ClusterDocument, Ledger } from "../../consensus/ledger/types.ts";
import type { LevelState } from "../../consensus/levels.ts";
import { LeaseholdError, messageOf } from "../../errors.ts";
import { changesBetween, describeEdit } from "../paths/stalefiles.ts";
import { list } from "./names.ts";
import { checkAddresses, pathAddress } from "./nodeaddress.ts";
import { type Proposer, proposeAndWait, refusalIn } from "./proposal.ts";
import { tooOldWarnings } from "./upgrade.ts";

export interface MembershipContext {
  readonly proposer: Proposer;
  readonly configurations: () => readonly Configuration[];
  readonly levels: () => LevelState;
  /** The store generation in a node's heartbeats. Null if none has arrived. */
  readonly generationOf: (node: NodeId) => string | null;
  /** Throws if the new addresses do not work. False or absent: they cannot be tried. */
  readonly tryAddresses?: (node: NodeId, addresses: readonly string[]) => Promise<boolean>;
}

type Say = (stage: Progress["stage"], text: string) => void;
/** Its message is shown to the operator. */
class Refusal extends Error {}

const NAME = /^[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?$/;
/** The longest wait for one step. */
const STANDSTILL_MS = 120_000;
/** The level that a node speaks becomes known without a change of the ledger. */
const LOOK_MS = 1_000;
const EDIT_ATTEMPTS_MAX = 5;

/** Returns a function that stops waiting. Steps already taken are not undone. */
export function changeNodes(
  context: MembershipContext,
  request: ChangeNodesRequest,
  report: (progress: Progress) => void,
): () => void {
  const { requestId } = request;
  const cancel = new AbortController();
  let last = "";
  const say = (stage: Progress["stage"], text: string, done = false, ok = true): void => {
    if (cancel.signal.aborted || last === `${stage} ${text}`) return;
    last = `${stage} ${text}`;
    report({ requestId, stage, text, done, ok });
  };
  perform(context, request, (stage, text) => say(stage, text), cancel.signal).then(
    (text) => say("done", text, true),
    (error: unknown) => {
      if (error instanceof Refusal || error instanceof LeaseholdError)
        say("refused", error.message, true, false);
      else say("refused", `the change failed: ${messageOf(error)}`, true, false);
    },
  );
  return () => cancel.abort();
}

async function perform(
  context: MembershipContext,
  request: ChangeNodesRequest,
  say: Say,
  signal: AbortSignal,
): Promise<string> {
  const work = new MembershipChange(context, request.by, say, signal);
  const node = nodeId(request.node);
  switch (request.action) {
    case "add":
      await work.add(node, request.addresses, !request.learner, request.witness);
      return request.learner
        ? `${node} is a learner: it receives the log and does not vote`
        : `${node} votes`;
    case "promote":
      await work.vote(node, true);
      return `${node} votes`;
    case "demote":
      await work.vote(node, false);
      return `${node} is a learner: it receives the log and no longer votes`;
    case "remove":
      await work.remove(node);
      return `${node} is not a node of the cluster any more; its name cannot be used again`;
    case "address":
      return work.readdress(node, request.addresses);
    case "readmit":
      await work.readmit(node);
      return `${node} may use its new disk: it votes once the leader has certified the disk${work.adviceOnPower(node)}`;
    case "replace": {
      const other = nodeId(request.other);
      await work.add(other, request.addresses, true);
      await work.remove(node);
      return `${other} votes in the place of ${node}`;
    }
    default:
      throw new Refusal(
        `expected add, address, remove, promote, demote, readmit or replace, not "${request.action as string}"`,
      );
  }
}

/** Why the cluster cannot do without that node's vote now, or null. The change would never be committed. Pure. */
export function neededVoteFault(ledger: Ledger, node: NodeId): string | null {
  const voters = ledger.document?.nodes.flatMap(({ name, voter }) => (voter ? name : [])) ?? [];
  const away = voters.filter((name) => currentSession(ledger, name) === null);
  if (!voters.includes(node) || away.includes(node) || 2 * away.length < voters.length - 1) return null;
  return `without ${node}, too few voters would take part for a majority; first bring back or remove ${list(away)}`;
}

class MembershipChange {
  readonly #context: MembershipContext;
  readonly #by: string;
  readonly #say: Say;
  readonly #signal: AbortSignal;

  constructor(context: MembershipContext, by: string, say: Say, signal: AbortSignal) {
    this.#context = context;
    this.#by = by;
    this.#say = say;
    this.#signal = signal;
  }

  async add(node: NodeId, typed: readonly string[], votes: boolean, witness = false): Promise<void> {
    if (!NAME.test(node))
      throw new Refusal(`"${node}" is not a valid node name: expected letters, digits and hyphens`);
    if (this.#ledger.retired.has(node)) {
      throw new Refusal(
        `${node} was a node of this cluster and was removed; choose a name that no node has had`,
      );
    }
    const others = this.#ledger.document?.nodes[0]?.addresses ?? [];
    const addresses = typed.map((text, path) => pathAddress(text, path, others[path]));
    await this.#edit(`add node ${node}`, (document) => {
      const known = document.nodes.find(({ name }) => name === node);
      if (known !== undefined) {
        if (addresses.length > 0 && known.addresses.join() !== addresses.join())
          throw new Refusal(`${node} is a node already, with the addresses ${known.addresses.join(", ")}`);
        return null;
      }
      if (addresses.length === 0) throw new Refusal(`${node} needs an address for each path`);
      const taken = document.nodes.find((other) => other.addresses.some((ip) => addresses.includes(ip)));
      if (taken !== undefined)
        throw new Refusal(`${taken.name} has one of the addresses ${addresses.join(", ")}`);
      return {
        ...document,
        nodes: [
          ...document.nodes,
          {
            name: node,
            addresses: [...addresses],
            voter: false,
            ...(witness && { role: "witness" as const }),
          },
        ],
      };
    });
    this.#say(
      "wanted",
      `${node} may join: \`leasehold config\` prints the document for its node file; start its daemon there`,
    );
    const takesLog = (ledger: Ledger): boolean => {
      const record = currentSession(ledger, node);
      return this.#every((each) => isMember(each, node)) && record !== null && record.ready !== null;
    };
    await this.#until(
      `${node} has not been heard, or does not receive the log: is its daemon up?`,
      takesLog,
      node,
    );
    if (!votes || this.#spec(node)?.voter === true) return;
    this.#say("moving", `${node} receives the log`);
    await this.vote(node, true);
  }

  async vote(node: NodeId, votes: boolean): Promise<void> {
    await this.#edit(`${votes ? "promote" : "demote"} node ${node}`, (document) => {
      const nodes = document.nodes.map((each) => (each.name === node ? { ...each, voter: votes } : each));
      if (!nodes.some(({ name }) => name === node)) throw new Refusal(`${node} is not a node of the cluster`);
      if (!nodes.some(({ voter }) => voter))
        throw new Refusal(`${node} is the last voter: promote another node first`);
      const fault = votes ? null : neededVoteFault(this.#ledger, node);
      if (fault !== null) throw new Refusal(fault);
      return this.#spec(node)?.voter === votes ? null : { ...document, nodes };
    });
    this.#say(
      "moving",
      votes ? `${node} will vote when it has caught up` : `${node} votes until the change is committed`,
    );
    const waits = votes ? `${node} has not caught up yet` : "the leader has not committed the change yet";
    await this.#until(
      waits,
      () => this.#every((each) => isVoter(each, node) === votes && each.outgoing === null),
      votes ? node : null,
    );
  }

  async readdress(node: NodeId, typed: readonly string[]): Promise<string> {
    const addresses = checkAddresses(this.#ledger.document, node, typed);
    const list = addresses.join(", ");
    if (this.#spec(node)?.addresses.join(", ") === list) return `${node} has the addresses ${list} already`;
    const edit = describeEdit(changesBetween(this.#spec(node)?.addresses ?? [], addresses));
    const tried = await this.#context.tryAddresses?.(node, addresses);
    this.#say(
      "moving",
      tried ? `the other nodes reach ${node} at ${list}` : `${node} is away: ${list} cannot be tried`,
    );
    await this.#edit(`change the addresses of node ${node}`, (document) => {
      checkAddresses(document, node, addresses);
      const nodes = document.nodes.map((each) => (each.name === node ? { ...each, addresses } : each));
      return { ...document, nodes };
    });
    const next = tried ? "reload its daemon, then remove the old address" : "then start its daemon";
    const files = "its node file, its bootstrap document and the system's network settings";
    return `${node} has the addresses ${list}; on ${node}, ${edit} in ${files}, ${next}`;
  }

  /** Admits only the store generation that the node reports now (R13.5). */
  async readmit(node: NodeId): Promise<void> {
    if (this.#spec(node) === null) throw new Refusal(`${node} is not a node of the cluster`);
    const generation = this.#context.generationOf(node);
    if (generation === null)
      throw new Refusal(`${node} is not heard here: start its daemon first, then ask again`);
    const command = { type: "readmit", node, generation, by: this.#by } as const;
    const verdict = await proposeAndWait(this.#context.proposer, [command]);
    if (!verdict.ok) throw new Refusal(`${verdict.reason}; ask again, a repeat does no harm`);
    const refused = refusalIn(verdict.events);
    if (refused !== null && refused.code !== "duplicate") throw new Refusal(refused.detail);
    this.#say("wanted", `disk ${generation.slice(0, 12)} is admitted for ${node}`);
  }

  adviceOnPower(node: NodeId): string {
    return this.#spec(node)?.power?.length
      ? `. If this is another machine, correct its power in the document. ` +
          `Then run: leasehold fence test ${node} --really`
      : "";
  }

  async remove(node: NodeId): Promise<void> {
    const spec = this.#spec(node);
    if (spec !== null) {
      const voters = this.#ledger.document?.nodes.filter(({ voter }) => voter) ?? [];
      if (voters.every(({ name }) => name === node))
        throw new Refusal(`${node} is the last voter: promote another node first`);
      const current = this.#ledger.document!;
      const without = { ...current, nodes: current.nodes.filter((each) => each !== spec) };
      const fault =
        activeFault(this.#ledger, without) ??
        shotFault(this.#ledger, without) ??
        neededVoteFault(this.#ledger, node);
      if (fault !== null) throw new Refusal(fault);
      const verdict = await proposeAndWait(this.#context.proposer, [
        { type: "standby", node, on: true, by: this.#by },
      ]);
      if (!verdict.ok) throw new Refusal(`${verdict.reason}; ask again, a repeat does no harm`);
      this.#say("moving", `the groups of ${node} move to other nodes`);
      await this.#until(`${node} still holds a group, or there is no proof that it has stopped`, (ledger) =>
        [...ledger.leases.values()].every(({ state, holder }) => state === "vacant" || holder?.node !== node),
      );
      await this.#edit(`remove node ${node}`, (document) => {
        if (!document.nodes.some(({ name }) => name === node)) return null;
        const groups = document.groups.map((group) => ({
          ...group,
          prefers: group.prefers.filter((each) => each.node !== node),
        }));
        return { ...document, groups, nodes: document.nodes.filter(({ name }) => name !== node) };
      });
    } else if (!this.#ledger.retired.has(node)) throw new Refusal(`${node} is not a node of the cluster`);
    this.#say("moving", `${node} is removed from the document; it votes until the change is committed`);
    await this.#until("the leader has not committed the change yet", () =>
      this.#every((each) => !isMember(each, node)),
    );
  }

  get #ledger(): Ledger {
    return this.#context.proposer.ledger();
  }
  #every(holds: (configuration: Configuration) => boolean): boolean {
    return this.#context.configurations().every(holds);
  }
  #spec(node: NodeId) {
    return this.#ledger.document?.nodes.find(({ name }) => name === node) ?? null;
  }

  /** Edits the document, and retries after a concurrent edit. `change` returns null if nothing is to do. */
  async #edit(note: string, change: (document: ClusterDocument) => ClusterDocument | null): Promise<void> {
    for (let tries = 1; ; tries++) {
      const { document: current, revision } = this.#ledger;
      if (current === null) throw new Refusal("this node knows no document yet; ask again in a moment");
      const document = change(current);
      if (document === null) return;
      const command = { type: "configure", baseRevision: revision, document, by: this.#by, note } as const;
      const verdict = await proposeAndWait(this.#context.proposer, [command]);
      if (!verdict.ok) throw new Refusal(`${verdict.reason}; ask again, a repeat does no harm`);
      const refused = refusalIn(verdict.events);
      if (refused === null) return;
      if (refused.code !== "revision-mismatch" || tries === EDIT_ATTEMPTS_MAX)
        throw new Refusal(refused.detail);
    }
  }

  #whyTooOld(node: NodeId | null): string | null {
    const levels = this.#context.levels();
    const tooOld = levels.tooOld.filter((each) => each.node === node);
    return tooOldWarnings({ ...levels, tooOld })[0] ?? null;
  }

  /** `reader` is the node that must receive the log first. */
  #until(waits: string, holds: (ledger: Ledger) => boolean, reader: NodeId | null = null): Promise<void> {
    const { proposer } = this.#context;
    return new Promise((resolve, reject) => {
      const end = (settle: () => void): void => {
        clearTimeout(timer);
        clearInterval(looking);
        unlisten();
        this.#signal.removeEventListener("abort", leave);
        settle();
      };
      const leave = (): void => end(() => reject(new Error("the client has disconnected")));
      const look = (): void => {
        if (holds(this.#ledger)) end(resolve);
      };
      const timer = setTimeout(() => {
        const text =
          `nothing has changed for ${STANDSTILL_MS / 1000} s: ${this.#whyTooOld(reader) ?? waits}. ` +
          "The finished steps remain; run the command again to continue";
        end(() => reject(new Refusal(text)));
      }, STANDSTILL_MS);
      const looking = setInterval(() => {
        const why = this.#whyTooOld(reader);
        if (why !== null) this.#say("wanted", why);
      }, LOOK_MS);
      const unlisten = proposer.onChange(look);
      this.#signal.addEventListener("abort", leave);
      look();
    });
  }
}
