/** Connects the teams to the kernel and to the clock. It runs on the machine thread. */
import { randomInt } from "node:crypto";
import { messageOf } from "../../../errors.ts";
import { bootNow } from "../../kernel/clock.ts";
import { familyOf } from "../../kernel/ipv6.ts";
import type { NeighbourEntry } from "../../kernel/neighbourtable.ts";
import { type LinkRecord, openRoute } from "../../kernel/rtnetlink.ts";
import { KernelError } from "../../kernel/syscalls.ts";
import { type NetworkInterface, subnetsOn } from "../../port.ts";
import { Team, teamsOf } from "../team.ts";
import {
  type Host,
  isPolled,
  type LinkCondition,
  type PollingOrders,
  type PollingReport,
  ROUNDS,
  type Sending,
} from "../types.ts";
import { readReceived } from "./counters.ts";
import type { Seal } from "./frames.ts";
import { openPollSockets, type PollSockets } from "./sockets.ts";
import { Switching, type SwitchingDeps } from "./switching.ts";
import { KernelTables } from "./tables.ts";

export interface PollingDeps extends SwitchingDeps {
  readonly node: string;
  readonly seal: Seal;
  /** Called whenever the report changes. */
  readonly report: (report: PollingReport) => void;
}

interface Running {
  readonly team: Team;
  readonly primaries: readonly NetworkInterface[];
  readonly downAfter: number;
  hosts: readonly Host[];
  rounds: number;
  timer: NodeJS.Timeout | undefined;
}

/** So many hosts that are not nodes are asked, of each type. */
const WITNESSES_MAX = 4;

const conditionOf = (link: LinkRecord | null): LinkCondition =>
  link === null ? "gone" : !link.up ? "disabled" : link.carrier ? "up" : "no-carrier";

export class Polling {
  readonly #deps: PollingDeps;
  readonly #socket = openRoute();
  readonly #tables: KernelTables;
  readonly #switching: Switching;
  /** By the name of the first primary. */
  readonly #running = new Map<string, Running>();
  readonly #sockets = new Map<string, PollSockets>();
  #hosts: readonly Host[] = [];
  #reported = "";
  #lastProblem = "";

  /** Throws KernelError. */
  constructor(deps: PollingDeps) {
    this.#deps = deps;
    const movable = deps.cards.flatMap(({ standby, addresses }) => (standby === undefined ? [] : addresses));
    this.#tables = new KernelTables(
      this.#socket,
      movable.map(({ ip }) => ip),
      () => this.#turn(() => {}),
    );
    this.#switching = new Switching(deps, this.#socket, this.#tables, (entry) => this.#isNode(entry));
  }

  /** The name of the interface that has the primary's addresses now. */
  carrierOf(primary: NetworkInterface): string {
    return this.#switching.of(primary).carrier;
  }

  follow({ hosts, suspects, unheard, downAfter: usual }: PollingOrders): void {
    this.#hosts = hosts;
    this.#turn(() => {
      for (const primaries of teamsOf(this.#deps.cards)) {
        const { name } = primaries[0]!;
        const isWanted = primaries.some(isPolled) || suspects.includes(name);
        const downAfter = Math.min(...primaries.map((primary) => primary.downAfter ?? usual));
        if (!isWanted || this.#running.get(name)?.downAfter !== downAfter) this.#stop(name);
        if (isWanted && !this.#running.has(name))
          this.#start(name, primaries, downAfter, unheard.includes(name));
      }
      this.#refresh();
    });
  }

  close(): void {
    for (const name of this.#running.keys()) this.#stop(name);
    this.#switching.close();
    this.#tables.close();
    this.#socket.close();
  }

  #start(name: string, primaries: readonly NetworkInterface[], downAfter: number, isUnheard: boolean): void {
    const team = new Team({
      node: this.#deps.node,
      primaries,
      downAfter,
      // The team then sees the link come up, in this same turn.
      linkOf: (each) => (isUnheard ? "no-carrier" : conditionOf(this.#tables.link(each))),
      isSwitched: (primary) => this.#switching.of(primary).isSwitched,
      firstStamp: () => randomInt(2 ** 20, 2 ** 47),
    });
    const running: Running = { team, primaries, downAfter, hosts: [], rounds: 0, timer: undefined };
    this.#running.set(name, running);
    const period = downAfter / ROUNDS;
    let due = bootNow();
    const next = (): void => {
      // Late timers do not add up, and the answers to a late round still get half a period.
      due = Math.max(due + period, bootNow() + period / 2);
      running.timer = setTimeout(() => {
        this.#turn(() => this.#round(running));
        next();
      }, due - bootNow());
    };
    next();
  }

  #stop(name: string): void {
    const running = this.#running.get(name);
    clearTimeout(running?.timer);
    this.#running.delete(name);
    for (const member of running?.team.members.keys() ?? []) {
      this.#sockets.get(member)?.close();
      this.#sockets.delete(member);
    }
  }

  #round(running: Running): void {
    const { team } = running;
    const packets = team.inDoubt ? readReceived() : null;
    this.#send(team.round(running.hosts, packets, bootNow()));
    running.rounds += 1;
    if (running.rounds % ROUNDS === 0) this.#refresh();
  }

  #refresh(): void {
    this.#switching.refresh();
    for (const running of this.#running.values())
      running.hosts = running.primaries.flatMap((each) => this.#hostsOf(each));
  }

  /** Does `work` with current tables, and then whatever the teams decide. */
  #turn(work: () => void): void {
    try {
      this.#tables.catchUp();
      work();
      const now = bootNow();
      for (const { team } of this.#running.values()) {
        for (const [name, health] of team.members)
          health.linkChanged(conditionOf(this.#tables.link(name)), now);
        for (const decided of team.decide(now)) this.#switching.perform(decided);
        for (const primary of team.takeUnannounced()) this.#switching.announceAgain(primary);
      }
      this.#switching.tidy();
      this.#report(now);
      for (const running of this.#running.values()) this.#attach(running);
    } catch (error) {
      if (!(error instanceof KernelError)) throw error;
      // An interface may vanish between two calls. The next round tries again.
      if (error.message !== this.#lastProblem)
        this.#deps.log("warn", `polling the interfaces: ${messageOf(error)}`);
      this.#lastProblem = error.message;
    }
  }

  #attach({ team, primaries }: Running): void {
    for (const [name, { poller }] of team.members) {
      const [link, open] = [this.#tables.link(name), this.#sockets.get(name)];
      // Closing a packet socket takes milliseconds, so one whose interface is gone stays until it is replaced.
      if (link === null || link.mac === "" || (open?.link.index === link.index && open.link.mac === link.mac))
        continue;
      open?.close();
      this.#sockets.delete(name);
      const subnets = primaries.flatMap((primary) =>
        subnetsOn(primary).filter(({ ip }) => familyOf(ip) === familyOf(primary.stationary.ip)),
      );
      const sockets = openPollSockets(link, subnets, this.#deps.seal, {
        heard: (from, message) => this.#send(team.heard(name, from, message)),
        answered: (ip, mac) => poller.answered(ip, mac),
      });
      this.#sockets.set(name, sockets);
    }
  }

  #send(frames: readonly Sending[]): void {
    for (const frame of frames) this.#sockets.get(frame.on)?.send(frame);
  }

  #hostsOf(primary: NetworkInterface): Host[] {
    const belongings = this.#switching.of(primary);
    const canAsk = (ip: string): boolean => ip.includes(":") === primary.stationary.ip.includes(":");
    const hosts = this.#hosts.filter(({ ip }) => canAsk(ip) && belongings.owns(ip));
    const add = (type: Host["type"], ips: readonly string[]): void => {
      const more = [...new Set(ips)].filter((ip) => canAsk(ip) && !hosts.some((host) => host.ip === ip));
      hosts.push(...more.slice(0, WITNESSES_MAX).map((ip) => ({ ip, type, expected: false })));
    };
    add("router", belongings.routers);
    add(
      "neighbour",
      belongings.neighbours.map(({ ip }) => ip),
    );
    return hosts.map((host) => ({
      ...host,
      isResolved: belongings.neighbours.some(({ ip }) => ip === host.ip),
    }));
  }

  #isNode({ mac }: NeighbourEntry): boolean {
    const members = [...this.#running.values()].flatMap(({ team }) => [...team.members.values()]);
    return mac !== null && members.some(({ poller }) => poller.knows(mac));
  }

  #report(now: number): void {
    const teams = [...this.#running.values()].map(({ team }) => team);
    const report = {
      links: teams.flatMap((team) => team.links(now)),
      unanswered: teams.flatMap((team) => team.unanswered()),
    };
    const text = JSON.stringify(report);
    if (text !== this.#reported) this.#deps.report(report);
    this.#reported = text;
  }
}
