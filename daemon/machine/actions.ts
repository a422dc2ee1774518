/**
 * Performs the holder's actions on the machine thread. The deadline is checked immediately before each action
 * that others can see (T4, M2). Stops and removals need no check.
 */

import type { Millis } from "../../consensus/core/types.ts";
import { inSubnet } from "../../consensus/ledger/subnet.ts";
import { messageOf } from "../../errors.ts";
import { KernelError } from "../../network/kernel/syscalls.ts";
import { addressesOn, type LinkState } from "../../network/links.ts";
import type { Addresses, Announcer, Neighbour, NetworkInterface } from "../../network/port.ts";
import type { ProvisionalAddresses } from "../../network/provisional.ts";
import type { Upkeep } from "../../network/upkeep/upkeep.ts";
import type { CheckRunner, ServiceRunner } from "../../services/port.ts";
import { causeOf, NotAdopted } from "../../services/resources.ts";
import type { HolderAction, HolderEvent } from "../../services/types.ts";
import { add, announce, type Removal, remove } from "./addresswork.ts";
import { isMacTaken, macOwners, previousHolder } from "./macprobes.ts";
import { serviceName } from "./names.ts";
import { whyStationary } from "./stationary.ts";
import { type Work, WorkQueue } from "./workqueue.ts";

export interface MachineOptions {
  readonly addresses: Pick<Addresses, "add" | "find" | "removePlaced">;
  readonly provisionals?: Pick<ProvisionalAddresses, "add" | "remove">;
  readonly announcer: Announcer;
  /** Absent: an address gets no MAC address and no routes. */
  readonly upkeep?: Upkeep;
  readonly runner: ServiceRunner;
  readonly checkRunner: CheckRunner;
  readonly cards: readonly NetworkInterface[];
  /** All interfaces of this machine as they are now. */
  readonly links: () => readonly LinkState[];
  /** The interface whose subnet contains the address, or null. */
  readonly interfaceFor: (ip: string) => NetworkInterface | null;
  readonly now: () => Millis;
  /** Returns the result of an action to the holder. */
  readonly feed: (event: HolderEvent) => void;
  /** Runs one batch of address work in a later turn, unless the daemon is ending (M5). */
  readonly schedule: (batch: () => void) => void;
}

/** What the machine does itself; proposals, notes and the end of draining belong to the loop. */
export type MachineAction = Exclude<HolderAction, { type: "propose" | "note" | "drained" | "handed-over" }>;
/** The gate stays in the engine (`dispatch.ts`). */
export type ThreadAction = Exclude<MachineAction, { type: "gate" | "arm-gate" }>;

export class Machine {
  private readonly options: MachineOptions;
  private readonly queue: WorkQueue;
  /** Removals that have not begun. Further ones join them while nothing else is queued behind. */
  private removing: { readonly actions: Removal[]; readonly work: Work } | null = null;

  constructor(options: MachineOptions) {
    this.options = options;
    this.queue = new WorkQueue(options.now, options.schedule);
  }

  /** Runs `work` after all address work that was asked for so far (M1). */
  inOrder(work: Work): void {
    this.queue.add(work);
  }

  /** Opens the socket and runs the code that a move of the address needs. Others see nothing of it. */
  prepare(ip: string): void {
    const { interfaceFor, addresses, announcer } = this.options;
    const iface = interfaceFor(ip);
    addresses.find(new Set([ip]));
    if (iface !== null) announcer.prepare?.(iface.name, ip);
  }

  perform(action: ThreadAction): void {
    const { options, queue } = this;
    const { runner, checkRunner, now, feed } = options;
    switch (action.type) {
      case "probe":
        queue.add(() => this.probe(action), action.deadline);
        return;
      case "add-address":
        queue.add(() => add(action, options), action.deadline);
        return;
      case "remove-address":
        this.removeSoon(action);
        return;
      case "announce":
        queue.add(() => {
          announce(action, options);
          if (now() < action.deadline) runner.announced?.(action.group, action.ip);
        }, action.deadline);
        return;
      case "start-service": {
        if (now() >= action.deadline) {
          feed({ type: "done", action: action.id, ok: false, detail: "late" });
          return;
        }
        const { spec, token, deadline, adopt } = action;
        this.finish(action.id, runner.start(spec, token, deadline, adopt));
        return;
      }
      case "extend-service":
        runner.extend(serviceName(action), action.deadline);
        return;
      case "stop-service":
        this.finish(action.id, runner.stop(serviceName(action), action.timeout));
        return;
      case "kill-service":
        this.finish(action.id, runner.kill(serviceName(action)));
        return;
      case "check": {
        const { id, group, check, token, restartOf, allowed } = action;
        const own = { LEASEHOLD_GROUP: group, LEASEHOLD_TOKEN: token.toString() };
        const request = { name: serviceName(action), check, environment: { ...action.environment, ...own } };
        checkRunner.ask(
          id,
          { ...request, ...(restartOf && { restartOf }), ...(allowed && { allowed }) },
          ({ summary, ...answer }) => feed({ type: "done", action: id, ...answer, detail: summary }),
        );
        return;
      }
      case "end-check":
        checkRunner.end(action.check);
        return;
      case "look":
        queue.add(() => this.look());
        return;
    }
  }

  /** Reads the interfaces. Retries shortly if the kernel's tables change during the read. */
  private look(): void {
    const { cards, links, feed } = this.options;
    let seen: readonly LinkState[];
    try {
      seen = links();
    } catch {
      setTimeout(() => this.perform({ type: "look" }), LOOK_RETRY_MS).unref();
      return;
    }
    const own = cards.map(({ name }) => ({ name, link: seen.find((link) => link.name === name) }));
    feed({
      type: "looked",
      links: own.map(({ name, link }) => ({
        card: name,
        up: link?.up === true && link.carrier,
        gone: link === undefined,
      })),
      addresses: addressesOn(seen).filter(({ ip }) => whyStationary(cards, ip) === null),
    });
  }

  /** Reports the result of `work`. A string result becomes the detail. */
  private finish(id: number, work: Promise<unknown>): void {
    work.then(
      (result) =>
        this.options.feed({
          type: "done",
          action: id,
          ok: true,
          detail: typeof result === "string" ? result : "",
        }),
      (error: unknown) =>
        this.options.feed({
          type: "done",
          action: id,
          ok: false,
          detail: messageOf(error),
          cause: causeOf(error),
          ...(error instanceof NotAdopted && { notAdopted: true }),
        }),
    );
  }

  private probe(action: Extract<MachineAction, { type: "probe" }>): void {
    const { interfaceFor, now, feed } = this.options;
    const iface = interfaceFor(action.ip);
    if (iface === null || now() >= action.deadline) {
      // A missing interface is no conflict. It fails the action that adds the address.
      feed({ type: "done", action: action.id, ok: iface === null, detail: iface === null ? "" : "late" });
      return;
    }
    this.probeAddress(action, iface).then(
      ({ ok, detail }) => feed({ type: "done", action: action.id, ok, detail }),
      (error: unknown) => {
        // Hundreds of probes can fill the transmit queue of a slow or busy link. A failure counts as a conflict.
        const isFull = error instanceof KernelError && error.errno === "EAGAIN";
        if (isFull && now() + PROBE_RETRY_MS < action.deadline)
          setTimeout(() => this.perform(action), PROBE_RETRY_MS).unref();
        else feed({ type: "done", action: action.id, ok: false, detail: messageOf(error) });
      },
    );
  }

  private async probeAddress(
    { ip, window, setup, neighbours = [] }: Extract<MachineAction, { type: "probe" }>,
    iface: NetworkInterface,
  ): Promise<{ readonly ok: boolean; readonly detail: string }> {
    const chosen = setup?.macIsChosen === true ? setup.mac : null;
    if (chosen !== null && (await isMacTaken(chosen, iface, neighbours, window, this.options)))
      return { ok: false, detail: `another machine has the MAC address ${chosen}` };
    const mac = await this.options.announcer.probe(iface.name, ip, window);
    if (mac === null) return { ok: true, detail: "" };
    const suspects = mac === setup?.mac ? [previousHolder(ip, neighbours)] : neighbours;
    const member = await this.answeredFor({ card: iface, ip, mac, window }, suspects);
    if (member === null) return { ok: false, detail: `${mac} answers for ${ip}` };
    const detail =
      `the network still answers for ${ip} with the MAC address of ${member} (${mac}), ` +
      "which does not have it";
    return { ok: true, detail };
  }

  /**
   * Maps each address that another machine has to that machine's MAC address. Probes those of the first 64
   * that are in a local subnet, in parallel, and verifies the first 8 answers. Takes about 200 ms at most.
   * A MAC address among `ips` maps to a description of its owner, which takes 100 ms more.
   * Rejects if this machine's addresses cannot be read, or an interface goes down meanwhile.
   */
  async ownersOf(
    ips: readonly string[],
    neighbours: readonly Neighbour[],
  ): Promise<ReadonlyMap<string, string>> {
    const { announcer, interfaceFor, links } = this.options;
    const here = new Set(addressesOn(links()).map(({ ip }) => ip));
    const asked = ips.slice(0, OWNERS_PROBED_MAX).flatMap((ip) => {
      const iface = here.has(ip) ? null : interfaceFor(ip);
      return iface === null ? [] : [{ ip, card: iface, window: OWNERS_WINDOW_MS }];
    });
    const answers = await Promise.all(
      asked.map(async (question) => {
        // One interface that is down must not fail the probes on the others.
        const mac = await announcer.probe(question.card.name, question.ip, question.window).catch(() => null);
        return mac === null ? [] : [{ ...question, mac }];
      }),
    );
    const owners = await Promise.all(
      answers
        .flat()
        .slice(0, OWNERS_VERIFIED_MAX)
        .map(async (answer) => {
          const member = await this.answeredFor(answer, neighbours);
          return member === null ? [[answer.ip, answer.mac] as const] : [];
        }),
    );
    return new Map([...owners.flat(), ...(await macOwners(ips, neighbours, OWNERS_WINDOW_MS, this.options))]);
  }

  /** The node on whose behalf the network answered. Null if `mac` may really have the address. */
  private answeredFor(
    { card, ip, mac, window }: Answer,
    neighbours: readonly Neighbour[],
  ): Promise<string | null> {
    const { ip: own } = card.addresses.find((address) => inSubnet(ip, address)) ?? card.stationary;
    return this.options.announcer.answeredFor({ card: card.name, ip, mac, window, own }, neighbours);
  }

  private removeSoon(action: Removal): void {
    if (this.removing === null || !this.queue.isLast(this.removing.work)) {
      const actions: Removal[] = [];
      this.removing = { actions, work: this.removeTogether(actions) };
      this.queue.add(this.removing.work);
    }
    this.removing.actions.push(action);
  }

  private *removeTogether(actions: readonly Removal[]): Generator<void> {
    if (this.removing?.actions === actions) this.removing = null;
    yield* remove(actions, this.options);
  }
}

/** `mac` has answered a probe for `ip`. */
interface Answer {
  readonly card: NetworkInterface;
  readonly ip: string;
  readonly mac: string;
  readonly window: Millis;
}

/** Only an operator waits for this probe. It delays no service. */
const OWNERS_WINDOW_MS: Millis = 100;
/** Switches treat a flood of probes as an attack. */
const OWNERS_PROBED_MAX = 64;
/** Verifying an answer takes further probes, to all nodes. */
const OWNERS_VERIFIED_MAX = 8;

const LOOK_RETRY_MS: Millis = 100;
const PROBE_RETRY_MS: Millis = 10;
