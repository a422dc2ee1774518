/**
 * Collects the founders of a cluster. No key leaves before all are there, so a machine that goes away frees its
 * place. All then get the same list of founders (R13.3).
 */
import { DEFAULT_PORTS } from "../../configuration/cluster.ts";
import { messageOf } from "../../errors.ts";
import { type Conversation, refused } from "./conversation.ts";
import type { Bundle } from "./files.ts";
import type { Applicant } from "./messages.ts";
import { documentOf, type Plan, sharedPaths } from "./plan.ts";
import { describeBlocked, type Probe, probesOf } from "./probes.ts";

/** `conversation` is null for the machine on which `create` runs. */
type Founder = Applicant & { readonly conversation: Conversation | null };

export interface GatheringDeps {
  readonly plan: Plan;
  readonly own: Applicant;
  readonly bundleFor: (founders: readonly Applicant[], founder: Applicant) => Promise<Bundle>;
  /** See `probeFrom`. */
  readonly probe: (from: Conversation | null, probes: readonly Probe[]) => Promise<readonly Probe[]>;
  readonly say: (text: string) => void;
}

export const INSTALL_MS = 60_000;

export class Gathering {
  /** Resolves with the founders, this machine first, when all are there. */
  readonly complete: Promise<readonly Applicant[]>;
  readonly #deps: GatheringDeps;
  #founders: readonly Founder[];
  /** Guests that have not written their files. Null until the keys may leave. */
  #pending: Set<Founder> | null = null;
  #onComplete = (): void => {};
  #onDelivered = (): void => {};

  constructor(deps: GatheringDeps) {
    this.#deps = deps;
    this.#founders = [{ ...deps.own, conversation: null }];
    this.complete = new Promise((resolve) => {
      this.#onComplete = () => resolve(this.#founders);
    });
  }

  /** Throws what the applicant's operator must mend. Calls must not overlap. */
  async admit(applicant: Applicant, conversation: Conversation): Promise<void> {
    if (this.#isFull) return this.#readmit(applicant, conversation);
    const { plan } = this.#deps;
    const namesake = this.#founders.find(({ name }) => name === applicant.name);
    if (namesake !== undefined) {
      throw refused(
        `two machines are named ${applicant.name}: ${namesake.addresses[0]} and ${applicant.addresses[0]}. ` +
          "Join again with --name and another name",
      );
    }
    // Machines often have the same address on a local bridge, such as Docker's. That is no path between them.
    const addresses = applicant.addresses.map((ip, path) =>
      path > 0 && this.#founders.some((other) => other.addresses[path] === ip) ? null : ip,
    );
    documentOf(plan, [...this.#founders, { ...applicant, addresses }]);
    const founder = await this.#probe({ ...applicant, addresses, conversation });
    this.#founders = [...this.#founders, founder];
    void conversation.closed.then(() => this.#leave(founder));
    this.#tellAll(`${founder.name} (${addresses[0]}) is here: ${this.#founders.length} of ${plan.size}.`);
    if (this.#isFull) this.#onComplete();
  }

  /** Gives each guest its files. Resolves when all have written them. */
  deliver(): Promise<void> {
    this.#pending = new Set(this.#founders.slice(1));
    for (const founder of this.#pending) void this.#deliverTo(founder, founder.conversation!);
    return new Promise((resolve) => {
      this.#onDelivered = resolve;
    });
  }

  get #isFull(): boolean {
    return this.#founders.length === this.#deps.plan.size;
  }

  /** Returns the newcomer without the further paths that do not work. Throws if the first does not. */
  async #probe(newcomer: Founder): Promise<Founder> {
    const all = [...this.#founders, newcomer];
    const between = (from: Founder, to: Founder): Probe[] =>
      [...from.addresses.entries()].flatMap(([path, ip]) => {
        const other = to.addresses[path] ?? null;
        return ip === null || other === null ? [] : probesOf(ip, other, DEFAULT_PORTS);
      });
    const results = await Promise.allSettled(
      all.map((from) => {
        const probes = (from === newcomer ? this.#founders : [newcomer]).flatMap((to) => between(from, to));
        return this.#deps.probe(from.conversation, probes);
      }),
    );
    if (newcomer.conversation?.isOpen !== true) throw refused("it has left");
    // A founder that has left meanwhile answers no probe.
    const present = [...this.#founders, newcomer];
    const failed = results.flatMap((result) => (result.status === "fulfilled" ? result.value : []));
    const addresses = newcomer.addresses.map((ip, path) => {
      const blocked = failed.filter(({ to }) => present.some((each) => each.addresses[path] === to));
      if (blocked.length === 0) return ip;
      const text = describeBlocked(blocked, all);
      if (path > 0) {
        this.#tellAll(`Warning: ${text} That network will carry no heartbeats.`, present);
        return null;
      }
      for (const { conversation } of this.#founders) conversation?.send({ type: "note", text });
      throw refused(`${text} Then join again`);
    });
    for (const path of sharedPaths(this.#founders).filter((each) => newcomer.addresses[each] === null)) {
      const network = `the network of ${this.#deps.own.addresses[path]}`;
      this.#tellAll(`${newcomer.name} has no address of its own in ${network}, so it stays unused.`, present);
    }
    return { ...newcomer, addresses };
  }

  #leave(founder: Founder): void {
    if (this.#isFull) return;
    this.#founders = this.#founders.filter((each) => each !== founder);
    this.#tellAll(`${founder.name} has left: ${this.#founders.length} of ${this.#deps.plan.size}.`);
  }

  /** A founder that failed to write its files may come again, because no cluster is founded without it. */
  async #readmit({ name, addresses }: Applicant, conversation: Conversation): Promise<void> {
    const founder = [...(this.#pending ?? [])].find(
      (each) => each.name === name && each.addresses[0] === addresses[0] && !each.conversation?.isOpen,
    );
    if (founder !== undefined) return this.#deliverTo(founder, conversation);
    throw refused(
      `the code is used up: it was for ${this.#deps.plan.size} machines. ` +
        `On one of them, run: leasehold node invite ${name}`,
    );
  }

  async #deliverTo(founder: Founder, conversation: Conversation): Promise<void> {
    try {
      conversation.send({ type: "bundle", bundle: await this.#deps.bundleFor(this.#founders, founder) });
      await conversation.expect(["installed"], INSTALL_MS);
      conversation.close();
      this.#pending?.delete(founder);
      if (this.#pending?.size === 0) this.#onDelivered();
    } catch (error) {
      conversation.close(messageOf(error));
      this.#deps.say(`${founder.name} has not written its files: ${messageOf(error)}. Join again there.`);
    }
  }

  #tellAll(text: string, founders = this.#founders): void {
    this.#deps.say(text);
    for (const { conversation } of founders) conversation?.send({ type: "note", text });
  }
}
