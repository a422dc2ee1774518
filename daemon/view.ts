/** Implements the API's view of this node, and routes each request to its operation. */

import type { FenceHistoryReply, FenceRequest } from "../api/fence.ts";
import type { ChangeKeyRequest, KeyList } from "../api/keymessages.ts";
import type {
  ApplyReply,
  ApplyRequest,
  ChangeNodesRequest,
  ConfirmStopRequest,
  ExplainReply,
  FinishUpgradeRequest,
  GetDocumentReply,
  HistoryReply,
  LogReply,
  MoveProgress,
  MoveRequest,
  Progress,
  RollbackRequest,
  RotateKeysRequest,
  StatusReply,
} from "../api/messages.ts";
import type { ClusterView, OperatorRequest, Serving } from "../api/port.ts";
import { membersOf } from "../consensus/core/config.ts";
import type { Entry, NodeId } from "../consensus/core/types.ts";
import { forDisplay } from "../consensus/ledger/display.ts";
import { currentSession } from "../consensus/ledger/query.ts";
import { atOnce, type Steps } from "../consensus/ledger/steps.ts";
import { type Decision, type GroupName, groupName, sameSession } from "../consensus/ledger/types.ts";
import { heardOf } from "../consensus/sessions/liveness.ts";
import { heardByMajority } from "../consensus/sessions/suspicion.ts";
import { LeaseholdError } from "../errors.ts";
import { explain } from "../services/placement/explain.ts";
import { watchAftermath } from "./fence/aftermath.ts";
import { whyKeyCannotConfirm } from "./fence/clearance.ts";
import { isHeard } from "./fence/outlets.ts";
import { FenceRequests } from "./fence/requests.ts";
import { KeyRegister } from "./keys/register.ts";
import type { EventLoop } from "./loop.ts";
import type { AskOwners } from "./operations/addressconflicts.ts";
import { groupsAfterWork, whyNotAfterWork } from "./operations/afterwork.ts";
import { AppLeases } from "./operations/appleases.ts";
import { confirmStop } from "./operations/confirmstop.ts";
import type { Deferred } from "./operations/deferred.ts";
import { DocumentOperations } from "./operations/document.ts";
import { DocumentWorker, type Ports } from "./operations/documentworker.ts";
import type { IsPhysical } from "./operations/forcible.ts";
import { wholeGroupOf } from "./operations/includedgroups.ts";
import { changeNodes } from "./operations/membership.ts";
import { tryAddresses } from "./operations/nodeaddress.ts";
import type { AskUnits } from "./operations/peerunits.ts";
import { askedWithOf, keyOf, onBehalfOf, proposeAndWait } from "./operations/proposal.ts";
import type { LacksRoom } from "./operations/reloadroom.ts";
import { move, operate, undone } from "./operations/requests.ts";
import { restart } from "./operations/restart.ts";
import { rotateKeys } from "./operations/rotatekeys.ts";
import { finishUpgrade } from "./operations/upgrade.ts";
import type { NodeParts } from "./parts.ts";
import { inSlices } from "./slices.ts";
import { type AskGroups, apiOf, Holders } from "./status/holders.ts";
import { type PackedStatus, unpackStatus } from "./status/packed.ts";
import { watchStreams } from "./status/peerstreams.ts";
import { statusSteps } from "./status/status.ts";

export interface ViewOptions {
  readonly loop: EventLoop;
  readonly proposer: Deferred;
  readonly parts: NodeParts;
  readonly ports: Ports;
  /** Warnings about this daemon itself, such as a guard that is off. */
  readonly warnings: () => readonly string[];
  /** Asks another node for its groups. If absent, no node is asked. */
  readonly ask?: AskGroups;
  /** Probes which addresses other machines have. If absent, nothing is probed. */
  readonly askOwners?: AskOwners;
  readonly askUnits?: AskUnits;
  readonly isPhysical?: IsPhysical;
  readonly lacksRoom?: LacksRoom;
}

/** How many recent decisions `explain` shows. */
const DECISIONS_EXPLAINED = 20;

export class NodeView implements ClusterView {
  readonly leases: AppLeases;
  private readonly options: ViewOptions;
  private readonly proposer: Deferred;
  private readonly keys: KeyRegister;
  private readonly worker = new DocumentWorker();
  private readonly documents: DocumentOperations;
  private readonly power: FenceRequests;
  private readonly endWatches: readonly (() => void)[];
  private readonly holders: Holders | null;

  /** `stored` is the log as this daemon found it on its disk. */
  constructor(options: ViewOptions, stored: readonly Entry[] = []) {
    this.options = options;
    const { loop, proposer, parts } = options;
    this.proposer = proposer;
    this.keys = new KeyRegister(proposer, stored, parts.replica.configurations.flatMap(membersOf));
    this.power = new FenceRequests(parts, proposer);
    this.endWatches = [
      watchAftermath(parts, (command) => void proposeAndWait(proposer, [command], 1000)),
      watchStreams(parts),
    ];
    const { ask } = options;
    this.holders =
      ask === undefined
        ? null
        : new Holders({
            targetOf: (node) => apiOf(parts, node, options.ports.api),
            ask,
            onNews: () => this.proposer.changed(),
            now: parts.now,
          });
    this.documents = new DocumentOperations(
      this.proposer,
      this.worker,
      options.ports,
      parts.self,
      options.askOwners,
      options.askUnits,
      options.isPhysical,
      options.lacksRoom,
    );
    this.leases = new AppLeases(
      this.proposer,
      (renewal, done) => loop.keepAlive(renewal, done),
      () => parts.replica.leader !== null,
    );
  }

  close(): void {
    this.worker.close();
    for (const end of this.endWatches) end();
  }

  status(): StatusReply {
    return unpackStatus(atOnce(this.statusSteps()));
  }

  /** The API thread asks for the status in this form, which never holds the engine up. */
  packedStatus(): Promise<PackedStatus> {
    return inSlices(this.statusSteps());
  }

  /** Does not wait for other holders. Their answers appear in a later status. */
  private statusSteps(): Steps<PackedStatus> {
    void this.inquire();
    const { parts, warnings } = this.options;
    return statusSteps(parts, warnings(), (holder, group) => this.holders?.partsOf(holder, group) ?? null);
  }

  async inquire(): Promise<void> {
    const { parts } = this.options;
    const looked = parts.condition?.inquire();
    const others = new Set<NodeId>();
    for (const { state, holder } of parts.replica.ledger.leases.values())
      if (state === "held" && holder !== null && holder.node !== parts.self) others.add(holder.node);
    await this.holders?.inquire(others);
    await looked;
  }

  log(newest: number): LogReply {
    const { history } = this.options.parts.replica.ledger;
    const kept = newest === 0 ? history : history.slice(-newest);
    return { decisions: kept.map(decisionReply) };
  }

  onChange(listener: () => void): () => void {
    return this.proposer.onChange(listener);
  }

  move(request: MoveRequest, report: (progress: MoveProgress) => void): () => void {
    return move(onBehalfOf(this.proposer, request), request, report);
  }

  operate(request: OperatorRequest, report: (progress: Progress) => void): () => void {
    const why = (group: GroupName): string => this.explained(group)?.lines[0] ?? "";
    if (request.type === "restart")
      return restart(onBehalfOf(this.proposer, request), this.options.parts.calls, request, report);
    const begin = () => operate(onBehalfOf(this.proposer, request), request, why, report);
    const { calls, replica } = this.options.parts;
    const groups = groupsAfterWork(replica.ledger, request);
    if (calls === undefined || groups.length === 0) return begin();
    return unlessRefused(whyNotAfterWork(replica.ledger, calls, groups), begin, request, report);
  }

  changeNodes(request: ChangeNodesRequest, report: (progress: Progress) => void): () => void {
    const { replica, now } = this.options.parts;
    const context = {
      proposer: onBehalfOf(this.proposer, request),
      configurations: () => replica.configurations,
      levels: () => replica.levelState(now()),
      tryAddresses: (node: NodeId, addresses: readonly string[]) =>
        tryAddresses(this.options.parts, node, addresses),
      // An old heartbeat names the former disk.
      generationOf: (node: NodeId) =>
        (isHeard(this.options.parts, node) ? heardOf(replica.liveness, node) : null)?.newest.store
          ?.generation ?? null,
    };
    return changeNodes(context, request, report);
  }

  fence(request: FenceRequest, report: (progress: Progress) => void): () => void {
    return this.power.fence(request, report);
  }

  fenceHistory(): Promise<FenceHistoryReply> {
    return this.power.history();
  }

  confirmStop(request: ConfirmStopRequest, report: (progress: Progress) => void): () => void {
    const { loop, parts, proposer } = this.options;
    const begin = () =>
      confirmStop(
        (confirmation, done) =>
          loop.confirmStop({ ...confirmation, ...askedWithOf(proposer, request) }, done),
        request,
        report,
      );
    const key = keyOf(request);
    if (key === undefined) return begin();
    return unlessRefused(whyKeyCannotConfirm({ parts, proposer, key }), begin, request, report);
  }

  rotateKeys(request: RotateKeysRequest, report: (progress: Progress) => void): () => void {
    return rotateKeys(this.options.parts, request, report);
  }

  finishUpgrade(request: FinishUpgradeRequest, report: (progress: Progress) => void): () => void {
    const { replica, now } = this.options.parts;
    const isAway = (node: NodeId): boolean => {
      const heard = heardOf(replica.liveness, node);
      return heard === null || now() - heard.receivedAt >= replica.timing.suspectAfter;
    };
    return finishUpgrade(
      onBehalfOf(this.proposer, request),
      () => replica.levelState(now()),
      isAway,
      request,
      report,
    );
  }

  listKeys(): KeyList {
    return this.keys.list();
  }

  watchKeys(listener: (list: KeyList) => void): () => void {
    return this.keys.watch(listener);
  }

  changeKey(request: ChangeKeyRequest): Promise<KeyList> {
    return this.keys.change(request);
  }

  apply(request: ApplyRequest): Promise<ApplyReply> {
    // New fence devices are asked at once, so that `doctor` knows them.
    return this.documents.apply(request).finally(this.options.parts.devices);
  }

  rollback(request: RollbackRequest): Promise<ApplyReply> {
    return this.documents.rollback(request);
  }

  document(revision: number, hideValues?: boolean): Promise<GetDocumentReply> {
    return this.documents.document(revision, hideValues);
  }

  history(): Promise<HistoryReply> {
    return this.documents.history();
  }

  async explain(name: string): Promise<ExplainReply> {
    const { ledger } = this.options.parts.replica;
    const group = wholeGroupOf(ledger, name);
    const explained = this.explained(groupName(group));
    if (explained === null) {
      const names = (ledger.document?.groups ?? []).map((spec) => spec.name);
      const known = names.length === 0 ? "there are none" : `the groups are ${names.slice(0, 20).join(", ")}`;
      throw new LeaseholdError("not-found", `${group} is not a group of the cluster; ${known}`);
    }
    const about = ledger.history.filter(({ event }) => "group" in event && event.group === group);
    return { group, ...explained, decisions: about.slice(-DECISIONS_EXPLAINED).map(decisionReply) };
  }

  serving(group: string | null): Serving {
    const { replica, now } = this.options.parts;
    const { ledger, session } = replica;
    const valid = replica.validUntil > now();
    if (group === null) {
      const record = currentSession(ledger, replica.self);
      const ready = record?.ready?.revision === ledger.revision && sameSession(record?.id ?? null, session);
      return ready && valid ? "serving" : "not-serving";
    }
    const lease = ledger.leases.get(groupName(wholeGroupOf(ledger, group)));
    if (lease === undefined) return "unknown";
    const here = lease.state === "held" && sameSession(lease.holder, session);
    const works = lease.report?.state === "running" && lease.report.failing !== true;
    return here && valid && works ? "serving" : "not-serving";
  }

  private explained(group: GroupName): ReturnType<typeof explain> {
    const { replica, now } = this.options.parts;
    const { liveness, configurations, timing, ledger } = replica;
    const at = now();
    return explain(ledger, group, {
      alive: (session) => heardByMajority(liveness, configurations, session, timing.suspectAfter, at),
    });
  }
}

/** Begins an operation after a check that takes time. Returns a function that stops listening. */
function unlessRefused(
  check: Promise<string | null>,
  begin: () => () => void,
  { requestId }: { readonly requestId: string },
  report: (progress: Progress) => void,
): () => void {
  let stop: (() => void) | null = () => {};
  void check.then((refusal) => {
    if (stop === null) return;
    if (refusal === null) stop = begin();
    else report({ requestId, ...undone(refusal) });
  });
  return () => {
    stop?.();
    stop = null;
  };
}

const decisionReply = ({ index, term, at, text, event }: Decision): LogReply["decisions"][number] => ({
  index,
  term,
  at,
  text: forDisplay(event.type, text),
  type: event.type,
});
