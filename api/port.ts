/**
 * The interfaces that the daemon implements for the API. Promises reject with a LeaseholdError:
 * `unavailable`, `invalid-argument` or `not-found`.
 *
 * A method that takes a callback returns a function that unsubscribes it. Unsubscribing does not cancel an
 * operation.
 *
 * The methods run in the engine and are called from the API thread. Arguments, results and reports are
 * therefore plain data, and a callback or a signal is the last argument.
 */

import type { Gone } from "./cancellation.ts";
import type { FenceHistoryReply, FenceRequest } from "./fence.ts";
import type { ChangeKeyRequest, KeyList } from "./keymessages.ts";
import type {
  AcquireReply,
  AcquireRequest,
  ApplyReply,
  ApplyRequest,
  ChangeNodesRequest,
  ConfirmStopRequest,
  ExplainReply,
  FinishUpgradeRequest,
  GetDocumentReply,
  HistoryReply,
  KeepAliveReply,
  KeepAliveRequest,
  LeaseState,
  LogReply,
  MoveProgress,
  MoveRequest,
  Progress,
  ReleaseReply,
  ReleaseRequest,
  RollbackRequest,
  RotateKeysRequest,
  StatusReply,
} from "./messages.ts";

/** `requestId` is never empty here. */
export type OperatorRequest = { readonly requestId: string; readonly by: string } & (
  | { readonly type: "standby" | "online"; readonly node: string }
  | { readonly type: "restart"; readonly node: string; readonly unattended?: boolean }
  | { readonly type: "stop" | "start"; readonly group: string; readonly endsRefusalOf?: string }
  | { readonly type: "maintain"; readonly group: string | null; readonly on: boolean }
);

/** Unsubscribes. `failed` resolves if the method has thrown in another thread. */
export type Subscription = (() => void) & { readonly failed?: Promise<Error> };

/** An object that may live in another thread, so that every result may come later. */
export type Remote<Methods> = { readonly [Name in keyof Methods]: RemoteMethod<Methods[Name]> };
type RemoteMethod<Method> = Method extends (...args: infer Args) => infer Result
  ? (
      ...args: Args
    ) => [Result] extends [(() => void) | Promise<unknown>] ? Result : Result | Promise<Awaited<Result>>
  : never;

export type Serving = "serving" | "not-serving" | "unknown";

export interface ClusterView {
  status(): StatusReply;
  /** Refreshes the parts of the status that come from peers. Resolves soon even if they do not answer. */
  inquire?(): Promise<void>;
  log(newest: number): LogReply;
  /** Calls back after every change that an operator would notice. */
  onChange(listener: () => void): () => void;
  /** Records the request, then reports progress until the move succeeds or fails. */
  move(request: MoveRequest, report: (progress: MoveProgress) => void): () => void;
  /** Like `move`, for the other operator requests. */
  operate(request: OperatorRequest, report: (progress: Progress) => void): () => void;

  /** Changes the cluster's membership. */
  changeNodes(request: ChangeNodesRequest, report: (progress: Progress) => void): () => void;

  /** Switches a node by its fence devices, or tests them. */
  fence(request: FenceRequest, report: (progress: Progress) => void): () => void;
  fenceHistory(): Promise<FenceHistoryReply>;

  /** Records an operator's confirmation that a node is off. */
  confirmStop(request: ConfirmStopRequest, report: (progress: Progress) => void): () => void;

  /** Brings the next protocol level into force. */
  finishUpgrade(request: FinishUpgradeRequest, report: (progress: Progress) => void): () => void;
  rotateKeys(request: RotateKeysRequest, report: (progress: Progress) => void): () => void;

  listKeys(): KeyList;
  /** Reports the list at once, and then each change. */
  watchKeys(listener: (list: KeyList) => void): () => void;
  changeKey(request: ChangeKeyRequest): Promise<KeyList>;

  apply(request: ApplyRequest): Promise<ApplyReply>;
  rollback(request: RollbackRequest): Promise<ApplyReply>;
  /** Returns a stored revision, or for 0 the one in force. */
  document(revision: number, hideValues?: boolean): Promise<GetDocumentReply>;
  history(): Promise<HistoryReply>;
  explain(group: string): Promise<ExplainReply>;
  /** Whether this node holds and runs the group. For null, whether this daemon is fit to serve. */
  serving(group: string | null): Serving;
}

export interface LeaseView {
  /** Waits up to `waitMs`. `signal` aborts when the client has gone. */
  acquire(request: AcquireRequest, signal: Gone): Promise<AcquireReply>;
  keepAlive(request: KeepAliveRequest): Promise<KeepAliveReply>;
  release(request: ReleaseRequest): Promise<ReleaseReply>;
  /** Reports the lease's current state, then each change. An empty name watches all leases. */
  watch(name: string, listener: (state: LeaseState) => void): () => void;
  /** Calls back every few seconds while this node has no leader. */
  onLeaderless(listener: () => void): () => void;
}
