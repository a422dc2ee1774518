/** Checks, applies, lists and rolls back documents. An apply is a compare-and-swap on the revision. */

import { isDeepStrictEqual } from "node:util";
import type {
  ApplyReply,
  ApplyRequest,
  GetDocumentReply,
  HistoryReply,
  Problem,
  RollbackRequest,
} from "../../api/messages.ts";
import type { ApplyVerdict } from "../../configuration/apply.ts";
import type { NodeId } from "../../consensus/core/types.ts";
import { activeFault } from "../../consensus/ledger/activemembers.ts";
import { movedDisk, movedService, movedUnnamed } from "../../consensus/ledger/disks.ts";
import { documentFault, factsOf } from "../../consensus/ledger/document.ts";
import { NEWEST_LEVEL } from "../../consensus/ledger/levels.ts";
import { currentSession, groupSpecOf, RESTART_TURN } from "../../consensus/ledger/query.ts";
import type { CommandOf } from "../../consensus/ledger/refuse.ts";
import { losesHardProofs } from "../../consensus/ledger/sessions.ts";
import { shotFault } from "../../consensus/ledger/shots.ts";
import { eachGroup, type Steps } from "../../consensus/ledger/steps.ts";
import { sameAddressKey } from "../../consensus/ledger/subnet.ts";
import { newProgramFault } from "../../consensus/ledger/ties.ts";
import type {
  ClusterDocument,
  GroupName,
  InterfaceFact,
  Ledger,
  Revision,
} from "../../consensus/ledger/types.ts";
import { addressesOf, type Lease } from "../../consensus/ledger/types.ts";
import { LeaseholdError } from "../../errors.ts";
import { prepareDocument } from "../../proto/prepare.ts";
import { unitsToReserve } from "../../services/agents/resources/packageunit.ts";
import { mayHaveFaultElsewhere } from "../outliving/check.ts";
import { type PeerUnits, unitsOf } from "../outliving/units.ts";
import { inSlices } from "../slices.ts";
import { type AskOwners, describeConflicts, newAddresses } from "./addressconflicts.ts";
import type { Answers, DocumentWorker, Ports } from "./documentworker.ts";
import { describeExcused, forcibleIn, type IsPhysical, refusedGroups } from "./forcible.ts";
import { withHiddenValues } from "./hiddenvalues.ts";
import type { AskUnits } from "./peerunits.ts";
import { onBehalfOf, type Proposer, proposeAndWait, refusalIn } from "./proposal.ts";
import { type LacksRoom, roomFault } from "./reloadroom.ts";
import { tooNewFor } from "./upgrade.ts";

interface Checked {
  readonly changes: readonly string[];
  readonly warnings: readonly string[];
}
interface ChangeOptions {
  readonly by: string;
  readonly note: string;
  readonly dryRun: boolean;
  readonly baseRevision: number;
  readonly force?: boolean | undefined;
  /** Of a rollback. It counts only with `force`. */
  readonly restored?: ClusterDocument | undefined;
}

const REMEMBERED_MS = 10_000;

const wholeDocument = (text: string): Problem => ({ line: 0, field: "", text });
const problemsOf = ({ problems }: Extract<ApplyVerdict, { ok: false }>): Problem[] =>
  problems.map(({ line, ...rest }) => ({ line: line ?? 0, ...rest }));
const isOfGroups = ({ field }: Problem): boolean => field.startsWith("groups");

export class DocumentOperations {
  readonly #proposer: Proposer;
  readonly #worker: DocumentWorker;
  readonly #ports: Ports;
  readonly #self: NodeId;
  readonly #askOwners: AskOwners;
  readonly #askUnits: AskUnits;
  readonly #isPhysical: IsPhysical | undefined;
  readonly #lacksRoom: LacksRoom;
  /** Caches the changes of each revision. */
  readonly #changes = new Map<number, readonly string[]>();

  /** Briefly caches the last verdict with its inputs. */
  #checked: {
    readonly yaml: string;
    readonly file: string;
    readonly current: ClusterDocument | null;
    readonly outlets: Ledger["outlets"];
    readonly cards: ReadonlyMap<NodeId, readonly InterfaceFact[]>;
    readonly running: readonly GroupName[];
    readonly verdict: ApplyVerdict;
  } | null = null;
  #forget: NodeJS.Timeout | null = null;

  /** `self` is this node. Programs, units and address conflicts are checked on it. */
  constructor(
    proposer: Proposer,
    worker: DocumentWorker,
    ports: Ports,
    self: NodeId,
    askOwners: AskOwners = async () => new Map(),
    askUnits: AskUnits = async () => new Map(),
    isPhysical?: IsPhysical,
    lacksRoom: LacksRoom = async () => false,
  ) {
    this.#proposer = proposer;
    this.#worker = worker;
    this.#ports = ports;
    this.#self = self;
    this.#askOwners = askOwners;
    this.#askUnits = askUnits;
    this.#isPhysical = isPhysical;
    this.#lacksRoom = lacksRoom;
  }

  /**
   * An invalid document resolves with problems. Rejects only if the check cannot run or no leader answers.
   */
  apply(request: ApplyRequest): Promise<ApplyReply> {
    return this.#change(request.yaml, request.file, request);
  }

  /** Applies an earlier revision again, if it is still valid. */
  async rollback(request: RollbackRequest): Promise<ApplyReply> {
    const { revision, baseRevision } = request;
    const base = baseRevision || this.#ledger.revision;
    const kept = this.#revision(revision);
    const yaml = await this.#worker.run<"render">({ type: "render", document: kept.document });
    const note = `rollback to revision ${revision}`;
    const restored = kept.document;
    const [file, options] = [`revision ${revision}`, { ...request, restored, note, baseRevision: base }];
    const reply = await this.#change(yaml, file, options);
    if (request.force || !reply.problems.some(isOfGroups)) return reply;
    // The problems name what to write, and a revision cannot be edited.
    const forced = await this.#change(yaml, file, { ...options, force: true, dryRun: true });
    const advice = forced.ok
      ? [wholeDocument(`${file} has allowed that; add --force to allow it again`)]
      : [];
    const others = reply.problems.filter((each) => !isOfGroups(each));
    return { ...reply, problems: [...reply.problems.filter(isOfGroups), ...advice, ...others] };
  }

  async document(revision: number, hideValues?: boolean): Promise<GetDocumentReply> {
    const kept = this.#revision(revision === 0 ? this.#ledger.revision : revision);
    const yaml = await this.#worker.share<"render">(
      `${hideValues ? "hidden" : "whole"} ${kept.revision}`,
      () => ({
        type: "render",
        document: hideValues ? withHiddenValues(kept.document) : kept.document,
      }),
    );
    return { yaml, revision: kept.revision };
  }

  async history(): Promise<HistoryReply> {
    const kept = [...this.#ledger.revisions];
    const listed: HistoryReply["revisions"][number][] = [];
    for (const [i, { revision, at, by, note, document }] of kept.entries()) {
      listed.push({
        revision,
        at,
        by,
        note,
        changes: await this.#changesOf(revision, kept[i - 1], document),
      });
    }
    const oldest = kept[0]?.revision ?? 0;
    for (const revision of this.#changes.keys()) if (revision < oldest) this.#changes.delete(revision);
    return { revisions: listed };
  }

  get #ledger(): Ledger {
    return this.#proposer.ledger();
  }

  async #changesOf(
    revision: number,
    before: Revision | undefined,
    after: ClusterDocument,
  ): Promise<readonly string[]> {
    const known = this.#changes.get(revision);
    if (known !== undefined) return known;
    // The oldest kept revision has no predecessor to compare with.
    if (before === undefined && revision > 1) return [];
    const changes = await this.#worker.share<"diff">(`changes ${revision}`, () => ({
      type: "diff",
      before: before?.document ?? null,
      after,
    }));
    this.#changes.set(revision, changes);
    return changes;
  }

  #revision(revision: number): Revision {
    const { revisions } = this.#ledger;
    const found = revisions.find((kept) => kept.revision === revision);
    if (found !== undefined) return found;
    const text =
      revisions.length === 0
        ? "this node knows no document yet"
        : `revision ${revision} is not kept; kept are ${revisions[0]?.revision} to ${revisions.at(-1)?.revision}`;
    throw new LeaseholdError("not-found", text);
  }

  async #change(yaml: string, file: string, options: ChangeOptions): Promise<ApplyReply> {
    const { revision, document: current, cards } = this.#ledger;
    if (options.baseRevision !== 0 && options.baseRevision !== revision) {
      return this.#refused([wholeDocument(this.#overtaken(options.baseRevision))]);
    }
    const check = (force = false) =>
      this.#check(yaml, file || "document", current, cards, {
        force,
        restored: force ? options.restored : undefined,
      });
    const verdict = await check(options.force);
    if (!verdict.ok) {
      const problems = problemsOf(verdict);
      return options.force || !problems.every(isOfGroups)
        ? this.#refused(problems)
        : this.#refusedUnforced(problems, await check(true));
    }
    const { document, changes } = verdict;
    const { by, note } = options;
    const command = { type: "configure", baseRevision: revision, document, by, note } as const;
    const tooNew = tooNewFor(this.#ledger, command);
    if (tooNew !== null) return this.#refused([wholeDocument(tooNew)]);
    const fault =
      documentFault(document) ??
      activeFault(this.#ledger, document) ??
      newProgramFault(this.#ledger, document) ??
      shotFault(this.#ledger, document) ??
      (await roomFault(this.#ledger, document, this.#lacksRoom));
    if (fault !== null) return this.#refused([wholeDocument(fault)]);
    const held = await inSlices(stillHeld(this.#ledger, document));
    if (held.length > 0) return this.#refused(held.map(wholeDocument));
    const forcible = await forcibleIn(this.#ledger, document, this.#askUnits, this.#isPhysical);
    if (forcible.refusals.length > 0 && !options.force)
      return this.#refusedUnforced(forcible.refusals.map(wholeDocument), await check(true));
    const conflicts = await this.#conflicts(document);
    if (conflicts.problems.length > 0) return this.#refused(conflicts.problems.map(wholeDocument));
    const warnings = [...verdict.warnings, ...conflicts.warnings, ...forcible.warnings];
    if (options.dryRun || changes.length === 0) {
      // The changes are relative to `revision`, even if a newer one was committed during the check.
      return { ok: true, problems: [], changes, warnings, revision };
    }
    // The restart has measured its gap against the TTL in force (H4).
    const restart = this.#ledger.appLeases.get(RESTART_TURN);
    if (restart !== undefined && document.timing.ttl < (current?.timing.ttl ?? 0))
      return this.#refused([wholeDocument(`${restart.note}; shorten the TTL afterwards`)]);
    return this.#configure(onBehalfOf(this.#proposer, options), { changes, warnings }, command);
  }

  /** Adds all else that `--force` would overrule. */
  async #refusedUnforced(problems: readonly Problem[], forced: ApplyVerdict): Promise<ApplyReply> {
    // The list would be incomplete, so what needs --force is left for the next try.
    if (!forced.ok) return this.#refused(problemsOf(forced));
    const { refusals } = await forcibleIn(this.#ledger, forced.document, this.#askUnits, this.#isPhysical);
    const further = [...refusals, ...describeExcused(this.#ledger, forced.document)];
    return this.#refused([
      ...problems,
      ...further.filter((each) => !problems.some(({ text }) => text === each)).map(wholeDocument),
    ]);
  }

  async #conflicts(document: ClusterDocument): Promise<ReturnType<typeof describeConflicts>> {
    const added = await inSlices(newAddresses(this.#ledger, document));
    if (added.length === 0) return { problems: [], warnings: [] };
    // A failed probe is harmless: the node that takes an address probes again (G10).
    const owners = await this.#askOwners(added.map(({ ip }) => ip)).catch(() => new Map<string, string>());
    return describeConflicts(added, owners);
  }

  /** Cached, because a dry run followed by an apply would check a large document twice. */
  async #check(
    yaml: string,
    file: string,
    current: ClusterDocument | null,
    facts: Ledger["cards"],
    { force = false, restored }: Pick<ChangeOptions, "force" | "restored">,
  ): Promise<ApplyVerdict> {
    const interfaces = new Map(facts);
    const running = this.#running();
    const { outlets } = this.#ledger;
    const known = this.#checked;
    const same =
      known !== null &&
      !force &&
      known.current === current &&
      known.outlets === outlets &&
      known.file === file &&
      known.yaml === yaml &&
      isDeepStrictEqual(known.running, running) &&
      known.cards.size === interfaces.size &&
      [...interfaces].every(([node, fact]) => known.cards.get(node) === fact);
    if (same) return known.verdict;
    const ports = this.#ports;
    const self = this.#self;
    const job = {
      type: "check",
      file,
      yaml,
      current,
      cards: interfaces,
      outlets,
      ports,
      self,
      speaks: NEWEST_LEVEL,
      level: this.#ledger.level,
      running,
      force,
      failing: force
        ? [...this.#ledger.leases.values()].flatMap(({ group, failures, report }) =>
            failures.size > 0 && report?.state !== "running" ? group : [],
          )
        : [],
      refused: force ? refusedGroups(this.#ledger) : [],
      restored,
      packed: true,
    } as const;
    let verdict = await inSlices(unpack(await this.#worker.run<"check">(job)));
    const peerUnits = verdict.ok ? await this.#faultyPeerUnits(verdict.document) : null;
    if (peerUnits !== null)
      verdict = await inSlices(unpack(await this.#worker.run<"check">({ ...job, peerUnits })));
    // The remedy for a refusal is often on a machine, and the same document follows at once.
    if (!verdict.ok || force) return verdict;
    this.#checked = { yaml, file, current, cards: interfaces, outlets, running, verdict };
    this.#forget?.refresh();
    this.#forget ??= setTimeout(() => {
      this.#checked = null;
      this.#forget = null;
    }, REMEMBERED_MS).unref();
    return verdict;
  }

  /** Null unless a unit would outlive its lease on another node. */
  async #faultyPeerUnits(document: ClusterDocument): Promise<PeerUnits | null> {
    const units = unitsOf(document);
    if (units.length === 0) return null;
    const peers = document.nodes
      .filter(
        ({ name, role }) => name !== this.#self && role !== "witness" && currentSession(this.#ledger, name),
      )
      .map(({ name }) => name);
    const found = await this.#askUnits(peers, units);
    return mayHaveFaultElsewhere(document, found) ? found : null;
  }

  /** Groups that run on this node. */
  #running(): GroupName[] {
    return [...this.#ledger.leases.values()]
      .filter(({ state, holder, report }) => {
        return state === "held" && holder?.node === this.#self && report?.state === "running";
      })
      .map(({ group }) => group);
  }

  async #configure(
    proposer: Proposer,
    { changes, warnings }: Checked,
    command: CommandOf<"configure">,
  ): Promise<ApplyReply> {
    const { baseRevision, document, by, note } = command;
    const verdict = await proposeAndWait(proposer, [command]);
    if (!verdict.ok) {
      const text = `${verdict.reason}; see \`leasehold history\` for whether it was taken, or apply it again`;
      throw new LeaseholdError("unavailable", text);
    }
    const configured = verdict.events.find((event) => event.type === "configured");
    if (configured !== undefined) {
      return { ok: true, problems: [], changes, warnings, revision: configured.revision };
    }
    const refused = refusalIn(verdict.events);
    if (refused?.code === "revision-mismatch") {
      // A retry after a lost answer finds its own revision.
      const own = this.#ledger.revisions.find((kept) => kept.revision === baseRevision + 1);
      if (
        own !== undefined &&
        own.by === by &&
        own.note === note &&
        isDeepStrictEqual(own.document, document)
      ) {
        return { ok: true, problems: [], changes, warnings, revision: own.revision };
      }
      return this.#refused([wholeDocument(this.#overtaken(baseRevision))]);
    }
    return this.#refused([wholeDocument(refused?.detail ?? "the ledger did not accept the document")]);
  }

  #overtaken(base: number): string {
    const newest = this.#ledger.revisions.at(-1);
    const who = newest === undefined || newest.by === "" ? "" : `, by ${newest.by}`;
    return (
      `was made from revision ${base}, but revision ${this.#ledger.revision} is in force${who}; ` +
      "look at it with `leasehold config`, and apply again"
    );
  }

  #refused(problems: readonly Problem[]): ApplyReply {
    return { ok: false, problems, changes: [], warnings: [], revision: this.#ledger.revision };
  }
}

function* unpack({ packedGroups = [], ...verdict }: Answers["check"]): Steps<ApplyVerdict> {
  if (!verdict.ok) return verdict;
  const groups = [...verdict.document.groups];
  for (const group of packedGroups) {
    groups.push(JSON.parse(group));
    yield;
  }
  return { ...verdict, document: yield* prepareDocument({ ...verdict.document, groups }) };
}

/** Returns a message for each change that a held lease forbids. The ledger checks again when it applies them. */
function* stillHeld(ledger: Ledger, document: ClusterDocument): Steps<string[]> {
  const names = new Set(document.groups.map(({ name }) => name));
  const owners = new Map<string, GroupName>();
  yield* eachGroup(document.groups, (group) => {
    for (const key of factsOf(group).addresses) owners.set(key, group.name);
  });
  const objections = (lease: Lease): string[] => {
    if (lease.state === "vacant" || lease.holder === null) return [];
    const { node } = lease.holder;
    if (!names.has(lease.group)) return [describeRemovedGroup(lease, node)];
    // The ledger refuses that too, but a daemon that starts goes by the last document in its log.
    if (document.nodes.some(({ name, role }) => name === node && role === "witness"))
      return [
        `${node} cannot become a witness while it holds ${lease.group}; run: leasehold standby ${node}`,
      ];
    if (losesHardProofs(ledger, lease, groupSpecOf({ document }, lease.group)))
      return [
        `${lease.group} needs its hard proofs under maintenance; run: leasehold maintain ${lease.group} off`,
      ];
    const moved =
      movedDisk(lease, ledger.document, document, true) ??
      movedUnnamed(ledger, lease, document) ??
      movedService(ledger, lease, document, unitsToReserve);
    if (moved !== null) return [describeMovedDisk(lease, node, moved.disk, moved.to)];
    return lease.mayAnswer.flatMap((ip) => {
      const owner = owners.get(sameAddressKey(ip)) ?? lease.group;
      return owner === lease.group ? [] : [describeMovedAddress(ledger, lease, node, ip, owner)];
    });
  };
  const found: string[] = [];
  for (const lease of [...ledger.leases.values()]) {
    found.push(...objections(lease));
    yield;
  }
  return found;
}

function describeRemovedGroup({ state, group }: Lease, holder: string): string {
  return state === "held"
    ? `${group} runs on ${holder} and cannot be removed before it is stopped. ` +
        `Run \`leasehold stop ${group}\`, then apply again`
    : `${group} may still run on ${holder} and cannot be removed before that is ruled out. ${orphanAdvice(group)}`;
}

function describeMovedDisk({ state, group }: Lease, holder: string, disk: string, to: GroupName): string {
  const advice =
    state === "held"
      ? `Run \`leasehold stop ${group}\`, apply again, then run \`leasehold start ${group}\``
      : orphanAdvice(group);
  return `the ${disk} cannot go to ${to} yet: ${group} may still use it on ${holder}. ${advice}`;
}

function describeMovedAddress(
  ledger: Ledger,
  { state, group }: Lease,
  holder: string,
  ip: string,
  to: GroupName,
): string {
  const cannot = `${ip} cannot go to ${to} yet`;
  if (state !== "held")
    return `${cannot}: ${group} may still run with it on ${holder}. ${orphanAdvice(group)}`;
  const spec = groupSpecOf(ledger, group);
  const has = spec !== null && addressesOf(spec).some((own) => sameAddressKey(own.ip) === sameAddressKey(ip));
  return has
    ? `${cannot}: ${group} runs with it on ${holder}. Run \`leasehold stop ${group}\`, apply again, ` +
        `then run \`leasehold start ${group}\``
    : `${cannot}: ${group} had it before, and has run on ${holder} without a stop since. ` +
        `Run \`leasehold stop ${group}\` and \`leasehold start ${group}\`, then apply again`;
}

const orphanAdvice = (group: GroupName): string => `\`leasehold explain ${group}\` says what it waits for`;
