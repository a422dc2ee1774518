/** The methods of leasehold.v1. The server and the clients share this table. */

import type { Name } from "../proto/generated/api.js";
import { codec } from "./codec.ts";
import type { FenceHistoryReply, FenceRequest } from "./fence.ts";
import type { ChangeKeyRequest, KeyList } from "./keymessages.ts";
import type {
  AcquireReply,
  AcquireRequest,
  ApplyReply,
  ApplyRequest,
  ChangeNodesRequest,
  ConfirmStopRequest,
  Empty,
  ExplainReply,
  FinishUpgradeRequest,
  GetDocumentReply,
  GroupWish,
  HistoryReply,
  KeepAliveReply,
  KeepAliveRequest,
  LeaseAnswer,
  LeaseCall,
  LeaseState,
  LogReply,
  MaintainRequest,
  MoveProgress,
  MoveRequest,
  NodeWish,
  Progress,
  ReleaseReply,
  ReleaseRequest,
  RollbackRequest,
  RotateKeysRequest,
  StatusReply,
} from "./messages.ts";

/** A method definition of grpc-js, repeated here so that the client's types do not need that library. */
export interface Method<Request, Reply> {
  readonly path: string;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  readonly requestSerialize: (request: Request) => Buffer;
  readonly requestDeserialize: (bytes: Buffer) => Request;
  readonly responseSerialize: (reply: Reply) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Reply;
  readonly originalName: string;
}

type Streams = "none" | "reply" | "both";

function method<Request, Reply>(
  path: string,
  request: Name,
  reply: Name,
  streams: Streams = "none",
): Method<Request, Reply> {
  const asked = codec<Request>(request);
  const answered = codec<Reply>(reply);
  return {
    path: `/leasehold.v1.${path}`,
    requestStream: streams === "both",
    responseStream: streams !== "none",
    requestSerialize: asked.serialize,
    requestDeserialize: asked.deserialize,
    responseSerialize: answered.serialize,
    responseDeserialize: answered.deserialize,
    originalName: path.slice(path.indexOf("/") + 1),
  };
}

export const CLUSTER = {
  status: method<Empty, StatusReply>("Cluster/Status", "StatusRequest", "StatusReply"),
  watchStatus: method<Empty, StatusReply>("Cluster/WatchStatus", "StatusRequest", "StatusReply", "reply"),
  move: method<MoveRequest, MoveProgress>("Cluster/Move", "MoveRequest", "MoveProgress", "reply"),
  log: method<{ newest: number }, LogReply>("Cluster/Log", "LogRequest", "LogReply"),
  apply: method<ApplyRequest, ApplyReply>("Cluster/Apply", "ApplyRequest", "ApplyReply"),
  /** `hideValues` is not on the wire: access.ts sets it. */
  getDocument: method<{ revision: number; hideValues?: boolean }, GetDocumentReply>(
    "Cluster/GetDocument",
    "GetDocumentRequest",
    "GetDocumentReply",
  ),
  history: method<Empty, HistoryReply>("Cluster/History", "HistoryRequest", "HistoryReply"),
  rollback: method<RollbackRequest, ApplyReply>("Cluster/Rollback", "RollbackRequest", "ApplyReply"),
  standby: method<NodeWish, Progress>("Cluster/Standby", "NodeWish", "Progress", "reply"),
  online: method<NodeWish, Progress>("Cluster/Online", "NodeWish", "Progress", "reply"),
  stop: method<GroupWish, Progress>("Cluster/Stop", "GroupWish", "Progress", "reply"),
  start: method<GroupWish, Progress>("Cluster/Start", "GroupWish", "Progress", "reply"),
  maintain: method<MaintainRequest, Progress>("Cluster/Maintain", "MaintainRequest", "Progress", "reply"),
  restart: method<NodeWish, Progress>("Cluster/Restart", "NodeWish", "Progress", "reply"),
  fence: method<FenceRequest, Progress>("Cluster/Fence", "FenceRequest", "Progress", "reply"),
  fenceHistory: method<Empty, FenceHistoryReply>(
    "Cluster/FenceHistory",
    "FenceHistoryRequest",
    "FenceHistoryReply",
  ),
  confirmStop: method<ConfirmStopRequest, Progress>(
    "Cluster/ConfirmStop",
    "ConfirmStopRequest",
    "Progress",
    "reply",
  ),
  rotateKeys: method<RotateKeysRequest, Progress>(
    "Cluster/RotateKeys",
    "RotateKeysRequest",
    "Progress",
    "reply",
  ),
  finishUpgrade: method<FinishUpgradeRequest, Progress>(
    "Cluster/FinishUpgrade",
    "FinishUpgradeRequest",
    "Progress",
    "reply",
  ),
  changeNodes: method<ChangeNodesRequest, Progress>(
    "Cluster/ChangeNodes",
    "ChangeNodesRequest",
    "Progress",
    "reply",
  ),
  listKeys: method<Empty, KeyList>("Cluster/ListKeys", "ListKeysRequest", "KeyList"),
  changeKey: method<ChangeKeyRequest, KeyList>("Cluster/ChangeKey", "ChangeKeyRequest", "KeyList"),
  explain: method<{ group: string }, ExplainReply>("Cluster/Explain", "ExplainRequest", "ExplainReply"),
} as const;

export const LEASES = {
  acquire: method<AcquireRequest, AcquireReply>("Leases/Acquire", "AcquireRequest", "AcquireReply"),
  keepAlive: method<KeepAliveRequest, KeepAliveReply>(
    "Leases/KeepAlive",
    "KeepAliveRequest",
    "KeepAliveReply",
    "both",
  ),
  release: method<ReleaseRequest, ReleaseReply>("Leases/Release", "ReleaseRequest", "ReleaseReply"),
  watch: method<{ name: string; needsLeader?: boolean }, LeaseState>(
    "Leases/Watch",
    "WatchRequest",
    "LeaseState",
    "reply",
  ),
  calls: method<{ calls: readonly LeaseCall[] }, { answers: readonly LeaseAnswer[] }>(
    "Leases/Calls",
    "CallsRequest",
    "CallsReply",
    "both",
  ),
} as const;
