/** What is known of outlets: the ledger's records, and this node's findings that are not in it yet (F10). */

import { isDeepStrictEqual } from "node:util";
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import type { FenceDeviceSpec } from "../../consensus/ledger/devices.ts";
import {
  afterPass,
  carriedInto,
  type Doubt,
  describeFormerOwner,
  endsPass,
  type Finding,
  findingOf,
  formerOwnerOf,
  hasFailed,
  isDoubt,
  isSameOutlet,
  isYetToHeed,
  lastShotBy,
  type OutletRecord,
  proofsOf,
  recordOf,
  testOf,
  withFinding,
  withoutRemoved,
} from "../../consensus/ledger/outlets.ts";
import { SHOTS_FROM } from "../../consensus/ledger/shots.ts";
import type { ClusterDocument, Command, FenceAttempt, Ledger, Outlet } from "../../consensus/ledger/types.ts";
import type { StrayFinding } from "../../fencing/bystanders.ts";
import { describeAgent } from "../../fencing/devices/agent/known.ts";
import { digestOfAgent, nameOfAgent, untrustedAgentOf } from "../../fencing/devices/agent.ts";
import { openDevice } from "../../fencing/devices/open.ts";
import { describeSuppliesApart, keysBeside, suppliesBeside } from "../../fencing/devices/supplies.ts";

export interface FindingsDeps {
  readonly document: () => ClusterDocument | null;
  readonly ledger?: () => Ledger;
  /** Resolves with whether the commands were committed. */
  readonly commit?: (commands: readonly Command[]) => Promise<boolean>;
}

function trialsOf(spec: FenceDeviceSpec) {
  if (untrustedAgentOf(spec) === null) return {};
  const digest = digestOfAgent(spec);
  return { patience: spec.timeout, ...(digest && { digest }) };
}

const failuresIn = (records: readonly OutletRecord[]): OutletRecord[] =>
  records.filter(({ finding }) => finding === "failed" || finding === "wrong");

const worthSaving = (records: readonly OutletRecord[]): OutletRecord[] => [
  ...records.filter(endsPass),
  ...failuresIn(records),
];

/** Gets the failed and wrong outlets and the ends of passes that the ledger lacks. */
type Save = (failures: readonly OutletRecord[]) => Promise<void>;

export class Findings {
  readonly #deps: FindingsDeps;
  /** Oldest first. */
  #unrecorded: readonly OutletRecord[] = [];
  /** By an agent's path: what this node has seen it do. The ledger has only that its outlets are wrong. */
  readonly lies = new Map<string, string>();
  /** Likewise by node, until its next test: how long this node's late shot has taken at least. */
  readonly lateness = new Map<NodeId, Millis>();

  /** Below level 4: the last `failures` of each peer. */
  readonly #ofPeers = new Map<NodeId, readonly OutletRecord[]>();
  #passes = 0;
  #followed: ClusterDocument | null = null;
  /** Called below level 4, before a pass counts. */
  announcePass: ((outlets: readonly OutletRecord[]) => Promise<void>) | null = null;
  readonly #save: Save;
  /** Resolves when the last of them are saved, or cannot be. */
  saved = Promise.resolve();

  /** In a pair, a node whose shot has failed is fenced next, before it can commit that. */
  constructor(deps: FindingsDeps, save: Save = async () => {}) {
    this.#deps = deps;
    this.#save = save;
  }

  restore(failures: readonly OutletRecord[]): void {
    const older = failures.filter((each) => !this.#unrecorded.some((newer) => isSameOutlet(each, newer)));
    this.#unrecorded = [...older, ...this.#unrecorded];
  }

  get failures(): readonly OutletRecord[] {
    return failuresIn(this.#unrecorded);
  }

  /** A finding outlasts the removal of the node that has made it, and of the node that it is about. */
  followDocument(): void {
    const [before, next] = [this.#followed, this.#deps.document()];
    if (next === null || next === before) return;
    this.#followed = next;
    for (const peer of this.#ofPeers.keys()) if (!this.#isNode(peer)) this.inheritFrom(peer);
    this.#keep(withoutRemoved(this.#unrecorded, next, before ?? next));
    if (!this.#hasRecords) this.#changeFailures((failures) => carriedInto(failures, next, next));
  }

  /** A silent peer may never return, or return without its journal. */
  inheritFrom(peer: NodeId): void {
    const failures = this.#hasRecords ? [] : (this.#ofPeers.get(peer) ?? []);
    this.#ofPeers.delete(peer);
    const own = this.#unrecorded.filter((each) => !failures.some((left) => isSameOutlet(each, left)));
    this.#keep([...own, ...failures]);
  }

  #isNode(node: NodeId): boolean {
    return this.#deps.document()?.nodes.some(({ name }) => name === node) === true;
  }

  /** A later pass would have ended the peer's finding, so this node's pass is older. */
  async learnFrom(peer: NodeId, answer: Promise<readonly OutletRecord[]>): Promise<void> {
    const passes = this.#passes;
    const failures = await answer;
    if (passes !== this.#passes) return;
    this.#ofPeers.set(peer, failures);
    const isOutdated = (own: OutletRecord): boolean =>
      ["proven", "obeyed"].includes(own.finding) && failures.some((each) => isSameOutlet(each, own));
    this.#keep(this.#unrecorded.filter((own) => !isOutdated(own)));
  }

  /** Below level 4: these outlets have passed a test, perhaps with corrected settings. */
  endFailures(passed: readonly OutletRecord[]): void {
    this.#passes += 1;
    this.#changeFailures((failures) => afterPass(failures, this.#deps.document(), passed));
  }

  #changeFailures(change: (failures: readonly OutletRecord[]) => readonly OutletRecord[]): void {
    const own = this.failures;
    this.#keep([...this.#unrecorded.filter((each) => !own.includes(each)), ...change(own)]);
    for (const [peer, failures] of this.#ofPeers) this.#ofPeers.set(peer, change(failures));
  }

  of(node: NodeId, outlet: Outlet): ReturnType<typeof findingOf> {
    const [records, document] = [this.#all(), this.#deps.document()];
    const found = findingOf(records, document, node, outlet);
    if (this.#isUntestedSupply(node, outlet)) return "wrong";
    return !isDoubt(found) && this.#hasRecords && isYetToHeed(records, document, node, outlet.device)
      ? "unheeded"
      : found;
  }

  /**
   * Counts on this node at once. Resolves with whether the ledger has all findings; each call tries again. `asked`
   * is the document by which the devices were asked. `readers` are those of a pass.
   */
  async note(
    node: NodeId,
    outlets: readonly Outlet[],
    finding: Finding,
    asked = this.#deps.document(),
    readers: readonly NodeId[] = [],
  ): Promise<boolean> {
    const { document } = this.#deps;
    const termsOf = (spec: FenceDeviceSpec, outlet: Outlet) => {
      const alternatives = keysBeside(asked, node, outlet);
      const plug = spec.type === "lab" ? undefined : openDevice(spec).plugOf(outlet.outlet);
      return {
        ...trialsOf(spec),
        ...(plug && { plug }),
        ...(alternatives.length > 0 && { alternatives }),
        ...(readers.length > 0 && { readers }),
      };
    };
    if (finding === "proven" && this.announcePass !== null && !this.#hasRecords)
      await this.announcePass(outlets.map((outlet) => recordOf(asked, node, outlet, finding)));
    for (const outlet of finding === "proven" ? outlets : [])
      this.#add(recordOf(asked, node, lastShotBy(outlet), "obeyed"));
    if (finding === "proven") for (const proof of proofsOf(asked, node, outlets, termsOf)) this.#add(proof);
    else for (const outlet of outlets) this.#add(recordOf(asked, node, outlet, finding));
    // One of two supplies may be off. If all are, they do not feed the node, whatever they read later.
    const isOff = (outlet: Outlet): boolean => this.of(node, outlet) === "off";
    const { power = [] } = document()?.nodes.find(({ name }) => name === node) ?? {};
    const idle = power.filter((level) => level.every(isOff)).flat();
    for (const outlet of idle) this.#add(recordOf(document(), node, outlet, "wrong"));
    // The node may have run on its other supply, and would outlive that outlet in the same way.
    const isOfLiar = ({ device }: Outlet): boolean =>
      this.lies.has(untrustedAgentOf(asked?.devices?.find(({ name }) => name === device)) ?? "");
    for (const outlet of [...idle, ...(finding === "wrong" ? outlets : [])])
      for (const other of suppliesBeside(asked, node, outlet))
        if (!isOfLiar(outlet) || this.#isUntestedSupply(node, other))
          this.#add(recordOf(asked, node, other, "wrong"));
    return this.record().finally(() => this.saved);
  }

  /** The shooter's own doubt ends with the lost incarnation, and an old pass would then count again. */
  noteStray({ node, outlets, finding, hit }: StrayFinding): void {
    void this.note(node, outlets, finding);
    for (const name of hit) this.endPasses(name);
  }

  /** Another node's outlet has stopped this one, or it may be in another machine. So its own need a new test. */
  endPasses(node: NodeId): void {
    const { power = [] } = this.#deps.document()?.nodes.find(({ name }) => name === node) ?? {};
    void this.note(node, power.flat(), "obeyed");
  }

  /** A device may answer queries, and refuse to switch. Unless the node `wasUp`, an "off" does not show otherwise. */
  noteShot(
    node: NodeId,
    attempts: readonly FenceAttempt[],
    wasUp: boolean,
    asked: ClusterDocument | null,
  ): void {
    for (const read of attempts)
      if (read.status === "on" || (read.status === "off" && wasUp))
        this.#add(recordOf(asked, node, lastShotBy(read), read.status === "on" ? "failed" : "obeyed"));
  }

  testedPlug(node: NodeId, outlet: Outlet): string | undefined {
    const document = this.#deps.document();
    return testOf(this.#all(), document, recordOf(document, node, outlet, "on"))?.plug;
  }

  describe(node: NodeId, outlet: Outlet, doubt: Doubt): string {
    const document = this.#deps.document();
    if (this.#isUntestedSupply(node, outlet)) return describeSuppliesApart(node);
    const former = formerOwnerOf(this.#all(), document, recordOf(document, node, outlet, "on"));
    if (former !== null) return describeFormerOwner(node, former);
    const spec = document?.devices?.find(({ name }) => name === outlet.device);
    const took = this.lateness.get(node);
    const cause = this.lies.get(untrustedAgentOf(spec) ?? "") ?? (took && describeLateShot(took));
    return doubt !== "wrong" || !cause
      ? describeDoubt(node, doubt)
      : `${cause}, and prove that: leasehold fence test ${node} --really`;
  }

  /** Proposes the findings that the ledger lacks, such as those of a split. */
  async record(): Promise<boolean> {
    const { commit } = this.#deps;
    const sent = this.#unrecorded.filter(({ node }) => this.#isNode(node));
    if (sent.length === 0) return true;
    if (commit === undefined || !this.#hasRecords) return false;
    const isRecorded = await commit(sent.map((record) => ({ type: "outlet", ...record })));
    // A late "on" could end a doubt that is newer. The next reading brings another.
    const isDone = (each: OutletRecord): boolean =>
      sent.includes(each) && (isRecorded || each.finding === "on" || each.finding === "heeded");
    this.#keep(this.#unrecorded.filter((each) => !isDone(each)));
    return isRecorded;
  }

  /** The outlets of agents in no table that no test has proven, or not with the file that this node has now. */
  untried(): { node: NodeId; outlet: Outlet; agent: string; hasChanged: boolean }[] {
    const document = this.#deps.document();
    const { nodes = [], devices = [] } = document ?? {};
    const untrusted = devices.flatMap((spec) => {
      const file = untrustedAgentOf(spec);
      return file === null ? [] : { device: spec.name, file, digest: digestOfAgent(spec) };
    });
    return untrusted.flatMap(({ device, file, digest }) =>
      nodes.flatMap(({ name: node, power = [] }) =>
        power.flat().flatMap((outlet) => {
          if (outlet.device !== device) return [];
          const found = this.of(node, outlet);
          const tested = testOf(this.#all(), document, recordOf(document, node, outlet, "on"))?.digest;
          // A test of the package's own file records no digest.
          const hasChanged = found === "proven" && tested !== (digest ?? tested);
          const isSettled = found === "wrong" || (found === "proven" && !hasChanged);
          return isSettled ? [] : { node, outlet, agent: describeAgent(nameOfAgent(file)), hasChanged };
        }),
      ),
    );
  }

  /** The outlets that their last test or shot could not switch off. */
  failed(): { readonly node: NodeId; readonly outlet: Outlet }[] {
    const [records, document] = [this.#all(), this.#deps.document()];
    return (records.length === 0 ? [] : (document?.nodes ?? [])).flatMap(({ name: node, power = [] }) =>
      power
        .flat()
        .filter((outlet) =>
          [outlet, lastShotBy(outlet)].some((each) =>
            hasFailed(records, recordOf(document, node, each, "failed")),
          ),
        )
        .map((outlet) => ({ node, outlet })),
    );
  }

  /** Whether a node may fire by the outlet that was away at its test, or has joined since. */
  #hasNewShooter(node: NodeId, outlet: Outlet): boolean {
    const document = this.#deps.document();
    const readers = testOf(this.#all(), document, recordOf(document, node, outlet, "on"))?.readers;
    const shooters = document?.nodes.filter(({ name, role }) => name !== node && role !== "witness") ?? [];
    return readers !== undefined && shooters.some(({ name }) => !readers.includes(name));
  }

  /** The nodes with a real outlet that no test has proven for all. Below level 4 a restart would forget the test. */
  unproven(): NodeId[] {
    const { nodes = [], devices = [] } = this.#deps.document() ?? {};
    if (!this.#hasRecords) return [];
    const isReal = ({ device }: Outlet): boolean =>
      devices.some(({ name, type }) => name === device && type !== "lab");
    return nodes
      .filter(({ name, power = [] }) =>
        power
          .flat()
          .some(
            (each) =>
              isReal(each) &&
              (this.of(name, each) === null ||
                this.#isUntestedSupply(name, each) ||
                this.#hasNewShooter(name, each)),
          ),
      )
      .map(({ name }) => name);
  }

  get #hasRecords(): boolean {
    return (this.#deps.ledger?.().level ?? 0) >= SHOTS_FROM;
  }

  #isUntestedSupply(node: NodeId, outlet: Outlet): boolean {
    const document = this.#deps.document();
    const alternatives = keysBeside(document, node, outlet);
    if (alternatives.length === 0) return false;
    const found = findingOf(this.#all(), document, node, outlet);
    const test = testOf(this.#all(), document, recordOf(document, node, outlet, "on"));
    return (
      found === null || (found === "proven" && alternatives.some((key) => !test?.alternatives?.includes(key)))
    );
  }

  #add(found: OutletRecord): void {
    const known = this.#all();
    if (withFinding(known, this.#deps.document(), found) === known) return;
    this.#keep([...this.#unrecorded.filter((each) => !isSameOutlet(each, found)), found]);
  }

  #keep(unrecorded: readonly OutletRecord[]): void {
    if (!isDeepStrictEqual(worthSaving(unrecorded), worthSaving(this.#unrecorded)))
      this.saved = this.saved.then(() => this.#save(worthSaving(unrecorded))).catch(() => {});
    this.#unrecorded = unrecorded;
  }

  #all(): readonly OutletRecord[] {
    const { document, ledger } = this.#deps;
    const ofPeers = this.#hasRecords ? [] : [...this.#ofPeers.values()].flat();
    return [...this.#unrecorded, ...ofPeers].reduce<readonly OutletRecord[]>(
      (records, found) => withFinding(records, document(), found),
      ledger?.().outlets ?? [],
    );
  }
}

export const adviceAboutOff = (node: NodeId): string =>
  `check that it feeds ${node}. If it is one of two supplies, run: leasehold fence ${node} --on`;

const describeLateShot = (took: Millis): string =>
  `a shot by it took more than ${Math.floor(took / 1000)} s to be read as off, and two such shots could leave ` +
  `both machines off. Give the device timeout: ${2 * Math.ceil(took / 1000)}s and no shorter bound`;

const describeDoubt = (node: NodeId, doubt: Doubt): string =>
  ({
    off: `the outlet also read as off while its node ran; ${adviceAboutOff(node)}`,
    wrong:
      `${node} has kept running when this outlet was off, or a shot by it was late, only pressed the power ` +
      "button, or hit another machine, such as the one that fired, or its agent has read a lost device as off, " +
      "or the nodes reach different devices by its address, or the node has moved to another machine. " +
      "Correct the document, the cabling or the agent, or raise the timeout, and prove that: " +
      `leasehold fence test ${node} --really`,
    unheeded:
      `${node} could outlast this device's "off". For sbd, its daemon must find sbd watch running; ` +
      "otherwise boot it with nohibernate",
  })[doubt];
