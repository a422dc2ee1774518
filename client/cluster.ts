/** The client of leasehold.v1.Cluster, for tools and programs. */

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
  GroupWish,
  HistoryReply,
  LogReply,
  MaintainRequest,
  MoveProgress,
  MoveRequest,
  NodeWish,
  Progress,
  RollbackRequest,
  RotateKeysRequest,
  StatusReply,
} from "../api/messages.ts";
import { CLUSTER, type Method } from "../api/methods.ts";
import { LeaseholdError } from "../errors.ts";
import { iterate, type WatchOptions } from "./iterate.ts";
import { type Credentials, Wire } from "./wire.ts";

type Listen<Step> = (step: Step) => void;

/**
 * A failed call rejects with a LeaseholdError: `unreachable` (no daemon answered), `unavailable` (for
 * example, there is no leader), `invalid-argument`, `not-found`, `refused`, `forbidden` or `busy`.
 */
export interface ClusterClient {
  status(): Promise<StatusReply>;
  log(newest: number): Promise<LogReply>;
  /** The status now and after changes, until the loop is left. A slow reader gets the newest. */
  watch(options?: WatchOptions | AbortSignal): AsyncIterableIterator<StatusReply>;
  /** Calls back with each status; resolves when the server ends it, rejects when it breaks. */
  watch(listener: Listen<StatusReply>): Promise<void>;
  /** Operations call back with each step and resolve with the last. A repeat with the same id is the same request. */
  move(request: MoveRequest, listener: Listen<MoveProgress>): Promise<MoveProgress>;
  standby(request: NodeWish, listener: Listen<Progress>): Promise<Progress>;
  online(request: NodeWish, listener: Listen<Progress>): Promise<Progress>;
  stop(request: GroupWish, listener: Listen<Progress>): Promise<Progress>;
  start(request: GroupWish, listener: Listen<Progress>): Promise<Progress>;
  maintain(request: MaintainRequest, listener: Listen<Progress>): Promise<Progress>;
  restart(request: NodeWish, listener: Listen<Progress>): Promise<Progress>;
  changeNodes(request: ChangeNodesRequest, listener: Listen<Progress>): Promise<Progress>;
  fence(request: FenceRequest, listener: Listen<Progress>): Promise<Progress>;
  fenceHistory(): Promise<FenceHistoryReply>;
  confirmStop(request: ConfirmStopRequest, listener: Listen<Progress>): Promise<Progress>;
  finishUpgrade(request: FinishUpgradeRequest, listener: Listen<Progress>): Promise<Progress>;
  /** Replaces the heartbeat key on all nodes. */
  rotateKeys(request: RotateKeysRequest, listener: Listen<Progress>): Promise<Progress>;
  apply(request: ApplyRequest): Promise<ApplyReply>;
  rollback(request: RollbackRequest): Promise<ApplyReply>;
  document(revision: number): Promise<GetDocumentReply>;
  history(): Promise<HistoryReply>;
  explain(group: string): Promise<ExplainReply>;
  listKeys(): Promise<KeyList>;
  changeKey(request: ChangeKeyRequest): Promise<KeyList>;
  close(): void;
}

/** Checking and replicating a large document takes longer than other calls. */
const APPLY_TIMEOUT_MS = 60_000;

/** `target`: `unix:/path/of/api.sock`, or `address:port` with credentials. */
export function connectCluster(
  target: string,
  credentials: Credentials | null = null,
  timeoutMs = 5000,
): ClusterClient {
  const wire = new Wire(target, credentials);
  const ask = <Request, Reply>(method: Method<Request, Reply>, request: Request, ms = timeoutMs) =>
    wire.unary(method, request, { timeoutMs: ms });
  const follow = async <Request, Step>(
    method: Method<Request, Step>,
    request: Request,
    listener: Listen<Step>,
  ): Promise<Step> => {
    const seen: Step[] = [];
    await wire.stream(method, request, (step) => {
      seen[0] = step;
      listener(step);
    });
    const last = seen[0];
    if (last !== undefined) return last;
    throw new LeaseholdError("unreachable", `${target} ended the call without a reply; ask for its status`);
  };
  return {
    status: () => ask(CLUSTER.status, {}),
    log: (newest) => ask(CLUSTER.log, { newest }),
    watch: statusWatch(wire),
    move: (request, listener) => follow(CLUSTER.move, request, listener),
    standby: (request, listener) => follow(CLUSTER.standby, request, listener),
    online: (request, listener) => follow(CLUSTER.online, request, listener),
    stop: (request, listener) => follow(CLUSTER.stop, request, listener),
    start: (request, listener) => follow(CLUSTER.start, request, listener),
    maintain: (request, listener) => follow(CLUSTER.maintain, request, listener),
    restart: (request, listener) => follow(CLUSTER.restart, request, listener),
    changeNodes: (request, listener) => follow(CLUSTER.changeNodes, request, listener),
    fence: (request, listener) => follow(CLUSTER.fence, request, listener),
    fenceHistory: () => ask(CLUSTER.fenceHistory, {}, APPLY_TIMEOUT_MS),
    confirmStop: (request, listener) => follow(CLUSTER.confirmStop, request, listener),
    rotateKeys: (request, listener) => follow(CLUSTER.rotateKeys, request, listener),
    finishUpgrade: (request, listener) => follow(CLUSTER.finishUpgrade, request, listener),
    apply: (request) => ask(CLUSTER.apply, request, APPLY_TIMEOUT_MS),
    rollback: (request) => ask(CLUSTER.rollback, request, APPLY_TIMEOUT_MS),
    document: (revision) => ask(CLUSTER.getDocument, { revision }, APPLY_TIMEOUT_MS),
    history: () => ask(CLUSTER.history, {}, APPLY_TIMEOUT_MS),
    explain: (group) => ask(CLUSTER.explain, { group }),
    listKeys: () => ask(CLUSTER.listKeys, {}),
    changeKey: (request) => ask(CLUSTER.changeKey, request, APPLY_TIMEOUT_MS),
    close: () => wire.close(),
  };
}

function statusWatch(wire: Wire): ClusterClient["watch"] {
  function watch(options?: WatchOptions | AbortSignal): AsyncIterableIterator<StatusReply>;
  function watch(listener: Listen<StatusReply>): Promise<void>;
  function watch(first?: Listen<StatusReply> | WatchOptions | AbortSignal) {
    if (typeof first === "function") return wire.stream(CLUSTER.watchStatus, {}, first);
    return iterate<StatusReply>(
      (listener, signal) => wire.stream(CLUSTER.watchStatus, {}, listener, { signal }),
      first,
      "newest",
    );
  }
  return watch;
}
