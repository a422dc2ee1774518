/** Probes the document's resources at startup, after a change, and periodically (X3). */
import { isDeepStrictEqual } from "node:util";
import type { ActiveRecord } from "../../consensus/ledger/activemembers.ts";
import { hasCause, PHRASES } from "../../consensus/ledger/causes.ts";
import { openRound } from "../../consensus/ledger/rounds.ts";
import type {
  ClusterDocument,
  FoundDisk,
  GroupName,
  Ledger,
  ProbeRound,
} from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import type { ProbeFinding, Surroundings } from "../../services/agents/resources/probe.ts";
import type { Sightings } from "../../services/agents/resources/sightings.ts";
import { mountedNameOf } from "../../services/disknames.ts";
import type { ResourceSpec } from "../../services/port.ts";
import { type GroupResources, resourcesIn } from "../../services/resources.ts";
import type { Finding } from "../../services/types.ts";
import { type DiskWatch, graverOf } from "./diskwatch.ts";

export interface ProbeDeps {
  readonly self: string;
  readonly probe: (
    spec: ResourceSpec,
    wasActive: boolean,
    around?: Surroundings,
  ) => Promise<ProbeFinding | null>;
  /** Null unless the group's starts wait for rounds of probes (X9). */
  readonly takenFrom?: (group: GroupName) => Surroundings["taken"] | null;
  /** Those of the units that run here, and that Leasehold has not started, each with its active parts. */
  readonly foreignUnits?: (
    units: readonly string[],
    hasDisk: boolean,
  ) => Promise<Readonly<Record<string, readonly string[]>>>;
  /** For each of the units whose stop ends others: those that run here without it. */
  readonly wrappedUnits?: (units: readonly string[]) => Promise<Readonly<Record<string, readonly string[]>>>;
  /** For each of the members: the units that a holder has seen it start, and that run here without it. */
  readonly startedStrays?: (
    members: readonly string[],
    isForRound: boolean,
  ) => Promise<Readonly<Record<string, readonly string[]>>>;
  readonly disks?: DiskWatch;
  readonly incarnation: number;
  /** Whether an earlier daemon has run since the boot. */
  readonly hasPredecessor: boolean;
  /** This node's report in the ledger, which may still be replaying. 0.5.0 leaves no other trace of a finding. */
  readonly reportOf: (group: GroupName) => Pick<ActiveRecord, "member" | "incarnation"> | undefined;
  readonly sightings: Sightings;
  readonly retune: (specs: readonly ResourceSpec[]) => void;
  readonly changed: () => void;
}

/** Agents are large shell scripts, and an idle node should stay idle. */
const EVERY_MS = 60_000;
const RETRY_MS = 10_000;
const UNASKED_MS = 1000;

export class ResourceProbes {
  readonly #deps: ProbeDeps;
  /** By the key of a group. `findings` is null before the first result. */
  readonly #groups = new Map<string, Watched>();
  /** The probe that is under way, by the same key. */
  readonly #running = new Map<string, Promise<unknown>>();
  #document: ClusterDocument | null = null;
  #applied = -1;
  #isWitness = false;

  constructor(deps: ProbeDeps) {
    this.#deps = deps;
  }

  get findings(): Finding[] {
    return [...this.#groups.values()].flatMap(({ findings }) => findings ?? []);
  }

  get probed(): ReadonlySet<string> {
    return new Set([...this.#groups].flatMap(([key, { findings }]) => (findings === null ? [] : [key])));
  }

  get answered(): ProbeRound[] {
    return [...this.#groups.values()].flatMap(({ group, answered: id }) =>
      id === undefined ? [] : { group, id },
    );
  }

  get disks(): FoundDisk[] {
    return [...this.#groups.values()].flatMap(({ disks }) => disks);
  }

  hasProbed(group: string | null): boolean {
    return [...this.#groups.values()].some((each) => each.group === group && each.findings !== null);
  }

  /** Call it also after a reload of systemd. */
  follow(document: ClusterDocument): void {
    if (document === this.#document && this.#groups.size > 0) {
      this.#probeIdle();
      return;
    }
    this.#document = document;
    const isWitness = document.nodes.some(({ name, role }) => name === this.#deps.self && role === "witness");
    // What a witness has found does not clear a node that may hold the group.
    if (isWitness !== this.#isWitness) this.close();
    this.#isWitness = isWitness;
    const groups = resourcesIn(document);
    if (groups.length + this.#groups.size === 0) return;
    const before = new Map(this.#groups);
    this.close();
    this.#deps.retune(groups.flatMap(({ specs }) => specs));
    for (const group of groups) {
      const known = before.get(group.key);
      const watched: Watched = {
        ...group,
        findings: known?.findings ?? null,
        disks: known?.disks ?? [],
        version: this.#deps.disks?.versionOf(group),
        report: known?.report,
        asked: known?.asked,
        answered: known?.answered,
      };
      this.#groups.set(group.key, watched);
      // Before any probe, because one may hang until this daemon has ended.
      if (known === undefined) this.#recall(watched);
      void this.#probe(watched);
    }
    // The caller may be inside the loop's notification.
    queueMicrotask(this.#deps.changed);
  }

  /** A probe that is under way goes on, because a round may wait for it. */
  #probeIdle(): void {
    for (const watched of this.#groups.values()) {
      watched.areUnitsStopped = false;
      if (watched.timer !== undefined) void this.#probe(watched);
    }
  }

  #recall(watched: Watched): void {
    const { sightings, incarnation, hasPredecessor } = this.#deps;
    this.#takeOverReport(watched);
    // The boot has ended every earlier report, and a later daemon must know that too.
    if (!hasPredecessor)
      for (const spec of watched.specs) if (!sightings.has(spec)) sightings.end(spec, incarnation - 1);
  }

  /** A daemon may probe before it has replayed its log. It starts over if a report of an earlier daemon turns up. */
  followReports(): void {
    for (const watched of this.#groups.values()) {
      if (!this.#takeOverReport(watched)) continue;
      this.#probeAnew({ ...watched, findings: null });
      queueMicrotask(this.#deps.changed);
    }
  }

  /** Notes an earlier daemon's report, once. Returns whether that is news. */
  #takeOverReport(watched: Watched): boolean {
    const { sightings, incarnation, hasPredecessor, reportOf } = this.#deps;
    const report = hasPredecessor ? reportOf(watched.group) : undefined;
    if (report === undefined || report.incarnation >= incarnation) return false;
    const spec = watched.specs.find(({ name }) => name === report.member);
    const key = `${report.incarnation} ${report.member}`;
    if (spec === undefined || key === watched.report) return false;
    watched.report = key;
    if (sightings.has(spec)) return false;
    sightings.inherit(spec, report.incarnation);
    return sightings.has(spec);
  }

  /** Takes a new object, so that the answer to an earlier probe is dropped. */
  #probeAnew(watched: Watched): void {
    clearTimeout(watched.timer);
    this.#groups.set(watched.key, watched);
    void this.#probe(watched);
  }

  /** Probes at once after a start has found a member active here, so that the report does not rest on that start. */
  followStarts({ leases }: Pick<Ledger, "leases">): void {
    for (const watched of this.#groups.values()) {
      const stopped = leases.get(watched.group)?.stopped;
      if (stopped?.kind !== "released" || stopped.session.node !== this.#deps.self) continue;
      if (stopped.index === watched.probedAfter || !hasCause(stopped, "found-active")) continue;
      this.#probeAnew({ ...watched, probedAfter: stopped.index });
    }
  }

  /** What a new probe holds against the group's start, as in a round, or null. Never throws. */
  async objectionTo(group: unknown): Promise<string | null> {
    const watched = [...this.#groups.values()].find((each) => each.group === group);
    if (watched === undefined) return null;
    await this.#running.get(watched.key);
    return this.#findingsOf({ ...watched, areUnitsStopped: false }, [], []).then(
      (findings) =>
        findings.find(({ cause }) => cause === "found-active" || cause === "not-clear")?.text ?? null,
      (error) => `the probe of ${group} has failed (${messageOf(error)})`,
    );
  }

  probeStorage(): void {
    for (const watched of this.#withStorage) this.#probeAnew({ ...watched });
  }

  /** The daemon may end before a slow agent has answered, so a mount is reported at once. */
  probeBeforeShutdown(): void {
    this.probeStorage();
    for (const watched of this.#withStorage) void this.#probeMountsAhead(watched);
  }

  async #probeMountsAhead(watched: Watched): Promise<void> {
    const specs = watched.specs.filter((spec) => mountedNameOf(spec) !== "");
    if (specs.length === 0 || specs.length === watched.specs.length) return;
    const [first] = await this.#findingsOf({ ...watched, specs, units: [] }, []).catch(() => []);
    const isAhead = this.#groups.get(watched.key) === watched && watched.timer === undefined;
    if (!isAhead || first?.cause !== "found-active" || watched.findings?.[0]?.cause === first.cause) return;
    watched.findings = [first, ...(watched.findings ?? [])];
    this.#deps.changed();
  }

  /** Whether those probes have ended, and the ledger has what they found active. Only hard proofs need that. */
  get hasReportedStorage(): boolean {
    const { takenFrom, reportOf } = this.#deps;
    return this.#withStorage.every(({ group, timer, findings }) => {
      const isUnreported = findings?.[0]?.cause === "found-active" && reportOf(group) === undefined;
      return !takenFrom?.(group) || (timer !== undefined && !isUnreported);
    });
  }

  /** The names of those groups that this node holds, as one text. Null if no group may have storage. */
  heldStorage({ leases }: Pick<Ledger, "leases">): string | null {
    const all = this.#withStorage.map(({ group }) => leases.get(group));
    const held = all.filter((lease) => lease?.state === "held" && lease.holder?.node === this.#deps.self);
    return all.length === 0 ? null : held.map((lease) => lease?.group).join();
  }

  get #withStorage(): Watched[] {
    return [...this.#groups.values()].filter(({ specs }) =>
      specs.some(({ onlyProcesses }) => !onlyProcesses),
    );
  }

  /** Only a probe that begins after this node has learnt of a round answers it (X9). */
  followRounds(ledger: Ledger, ownRound: (group: GroupName) => string | undefined = () => undefined): void {
    const isNewEntry = ledger.applied !== this.#applied;
    this.#applied = ledger.applied;
    for (const watched of this.#groups.values()) {
      const ofReturn = ownRound(watched.group);
      const id = ofReturn ?? openRound(ledger, watched.group)?.id ?? watched.asked;
      // An operator's word does not cover the work for which the disks were free since (X11).
      if (ofReturn !== undefined && id !== watched.asked)
        for (const spec of watched.specs) this.#deps.sightings.endDoubt(spec);
      const version = isNewEntry ? this.#deps.disks?.versionOf(watched) : watched.version;
      const wasOwn = watched.isOwnRound;
      watched.isOwnRound =
        openRound(ledger, watched.group) !== undefined &&
        ledger.leases.get(watched.group)?.holder?.node === this.#deps.self;
      const hasObjected = wasOwn && !watched.isOwnRound && watched.findings?.[0]?.cause === "not-clear";
      if (id === watched.asked && version === watched.version && !hasObjected) continue;
      watched.asked = id;
      watched.version = version;
      if (watched.timer !== undefined) void this.#probe(watched);
    }
  }

  close(): void {
    for (const { timer } of this.#groups.values()) clearTimeout(timer);
    this.#groups.clear();
  }

  async #probe(watched: Watched): Promise<void> {
    clearTimeout(watched.timer);
    watched.timer = undefined;
    // Of the probes that wait for an outdated one, only the newest is still wanted.
    if (this.#running.has(watched.key)) await this.#running.get(watched.key);
    if (this.#groups.get(watched.key) !== watched) return;
    const { asked, version } = watched;
    const disks: FoundDisk[] = [];
    // The call fails only while the machine thread restarts or ends, or systemd does not answer.
    const running = this.#findingsOf(watched, disks).catch(() => null);
    this.#running.set(watched.key, running);
    const findings = await running;
    this.#running.delete(watched.key);
    if (this.#groups.get(watched.key) !== watched) return;
    const pause = findings === null ? UNASKED_MS : findings.length === 0 ? EVERY_MS : RETRY_MS;
    const isCurrent = watched.asked === asked && watched.version === version;
    watched.timer = setTimeout(() => this.#probe(watched), isCurrent ? pause : 0).unref();
    if (findings === null) return;
    const isNews = gistOf(findings) !== gistOf(watched.findings) || !isDeepStrictEqual(disks, watched.disks);
    if (!isNews && watched.answered === asked) return;
    if (isNews) watched.findings = findings;
    watched.disks = disks;
    watched.answered = asked;
    this.#deps.changed();
  }

  /** Adds to `disks` what the names of the members mean here. */
  async #findingsOf(
    watched: Watched,
    disks: FoundDisk[],
    taken = this.#deps.takenFrom?.(watched.group),
  ): Promise<Finding[]> {
    const { group, specs } = watched;
    const [active, unclear, unfit]: [Finding[], Finding[], Finding[]] = [[], [], []];
    for (const spec of specs) {
      if (this.#isWitness) {
        const { use, doubt } = (await this.#deps.disks?.lookAsWitness(group, spec)) ?? {};
        const text = `${spec.name} ${PHRASES["found-active"]} (${use}); unmount it`;
        if (use) active.push({ group, text, cause: "found-active" });
        const failure = `${spec.name} may be in use (${doubt}); mend that, or detach its disk from the witness`;
        if (doubt) unclear.push({ group, text: failure, cause: "not-clear" });
        continue;
      }
      const around = taken ? { taken, followsResource: spec !== specs[0] } : undefined;
      const surveyed = this.#deps.disks && (await this.#deps.disks.look(group, spec));
      const report = surveyed?.report;
      if (report && !disks.some(({ name }) => name === report.name)) disks.push(report);
      const found = await this.#look(
        { ...spec, sought: surveyed?.sought ?? [] },
        around,
        surveyed?.finding ?? null,
      );
      if (found === null) continue;
      const { name } = spec;
      // The start would fail, and so would the stop after it. So a node that has the grant already objects.
      if (found.type === "unfit" && spec.standsAlone && watched.isOwnRound)
        unclear.push({ group, text: `${name}: ${found.why}`, cause: "not-clear" });
      else if (found.type === "unfit") unfit.push({ group, text: `${name}: ${found.why}` });
      else if (found.type === "unclear") {
        const remedy = `; mend that, or ${remedyFor(spec, found)}`;
        const text = found.isDoubt
          ? `${name} may be in use (${found.why})${remedy}`
          : `${name}: ${found.why}`;
        unclear.push({ group, text, cause: "not-clear" });
      } else {
        const text = `${name} ${PHRASES["found-active"]} (${found.why}); ${remedyFor(spec, found)}`;
        active.unshift({ group, text, cause: "found-active" });
      }
    }
    active.push(...(await this.#activeUnits(watched)));
    if (taken && active.length === 0 && !this.#isWitness) active.push(...(await this.#startedUnits(watched)));
    // Only the first finding of a group reaches the ledger.
    return [...active, ...unclear, ...unfit];
  }

  /** A member's text may not show the unit that is its service (G14). */
  async #startedUnits({ group, specs, units, asked, answered }: Watched): Promise<Finding[]> {
    const members = [...specs.filter(({ kind }) => kind === "lsb" || kind === "ocf"), ...units].map(
      ({ name }) => name,
    );
    if (members.length === 0) return [];
    const strays = (await this.#deps.startedStrays?.(members, asked !== answered).catch(messageOf)) ?? {};
    if (typeof strays === "string") {
      const text = `a unit of ${group} may be running (systemd does not answer: ${strays}); mend that`;
      return [{ group, text, cause: "not-clear" }];
    }
    return Object.entries(strays).map(([name, running]) => {
      const text =
        `${name} ${PHRASES["found-active"]} (a unit that it starts runs here); ` +
        `run: systemctl stop ${running.join(" ")}. If each node may run that unit, let the boot start it: ` +
        `systemctl add-wants multi-user.target ${running.join(" ")}`;
      return { group, text, cause: "found-active" };
    });
  }

  /** A unit that was found stopped is reserved (R15), so a round of probes need not wait for systemd. */
  async #activeUnits(watched: Watched): Promise<Finding[]> {
    const { group, units } = watched;
    if (units.length === 0 || this.#isWitness || watched.areUnitsStopped) return [];
    const names = units.map(({ unit }) => unit);
    const hasDisk = watched.specs.some((spec) => mountedNameOf(spec) !== "");
    const { foreignUnits, wrappedUnits } = this.#deps;
    const answer = await Promise.all([foreignUnits?.(names, hasDisk), wrappedUnits?.(names)]).catch(
      messageOf,
    );
    if (typeof answer === "string") {
      // Without rounds, only a probe that has not ended holds the group back.
      if (!this.#deps.takenFrom?.(group)) throw new Error(answer);
      // A failure does not end a report, also not that of an earlier daemon.
      const reported = units.find(({ name }) => name === this.#deps.reportOf(group)?.member);
      const why = `(systemd does not answer: ${answer}); mend that`;
      return reported === undefined
        ? [{ group, text: `${names.join(", ")} may be running ${why}`, cause: "not-clear" }]
        : [{ group, text: `${reported.name} ${PHRASES["found-active"]} ${why}`, cause: "found-active" }];
    }
    const [foreign = {}, wrapped = {}] = answer;
    // A wrapped unit is not reserved, so anybody may start it later.
    watched.areUnitsStopped = Object.keys({ ...foreign, ...wrapped }).length === 0;
    return units
      .filter(({ unit }) => unit in foreign || wrapped[unit]?.length)
      .map(({ name, unit }) => {
        const all = [unit, ...(foreign[unit] ?? []), ...(wrapped[unit] ?? [])].join(" ");
        const text =
          `${name} ${PHRASES["found-active"]}; run: systemctl disable ${unit}; systemctl stop ${all}. ` +
          "End the processes that `systemctl status` still shows. " +
          `If its stop has failed, clean up, and run: systemctl reset-failed ${all}. ` +
          "If it runs outside systemd, `leasehold doctor` there names the process";
        return { group, text, cause: "found-active" };
      });
  }

  /** Probes one member, and keeps its notes. */
  async #look(
    spec: ResourceSpec,
    around: Surroundings | undefined,
    surveyed: ProbeFinding | null,
  ): Promise<ProbeFinding | null> {
    const { sightings, probe, incarnation } = this.#deps;
    const wasActive = sightings.has(spec);
    const kept = wasActive && surveyed?.isDoubt ? ({ ...surveyed, type: "active" } as const) : surveyed;
    const found = graverOf(await probe(spec, wasActive, around), kept);
    if (found?.type !== "active") {
      // Only then: a start may have found it meanwhile.
      if (wasActive) sightings.end(spec, incarnation);
    } else if (!found.isDoubt || sightings.has(spec)) {
      // A doubt does not bring back a note that an operator has ended during the probe.
      sightings.add(spec);
    }
    // Outside a round, a monitor that fails looks like this.
    const mayHaveFailed = around === undefined && (found?.type === "unfit" || spec.position > 0);
    if (!found?.isDoubt) {
      if (!mayHaveFailed) sightings.endDoubt(spec);
    } else if (found.type === "unclear" && !sightings.doubt(spec))
      return surveyed && !surveyed.isDoubt
        ? surveyed
        : around?.followsResource
          ? null
          : { type: "unfit", why: found.why };
    return found;
  }
}

function remedyFor({ name, position }: ResourceSpec, { isDoubt }: ProbeFinding): string {
  const order = position === 0 ? "" : ". Stop earlier members only when this message has gone";
  if (!isDoubt) return `stop it, and keep it from starting at boot${order}`;
  return `when you know that it has stopped, run on that machine: leasehold forget ${name}`;
}

interface Watched extends GroupResources {
  findings: readonly Finding[] | null;
  disks: readonly FoundDisk[];
  /** Of what the cluster knows of those disks. */
  version: string | undefined;
  /** The last report of an earlier daemon that the ledger has shown. */
  report: string | undefined;
  /** The ids of the newest round, and of the one that `findings` answer. */
  asked: string | undefined;
  answered: string | undefined;
  isOwnRound?: boolean;
  /** Set between two probes. */
  timer?: NodeJS.Timeout | undefined;
  /** The index of the newest Release that has caused a probe. */
  probedAfter?: number;
  areUnitsStopped?: boolean;
}

/** Agents print the time, and each new text would be an entry in the log. */
const gistOf = (findings: Watched["findings"]) =>
  findings?.map((each) => JSON.stringify(each).replace(/\d+/g, "")).join();
