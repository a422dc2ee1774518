/** The service leasehold.v1.Cluster. It validates requests and passes them to the view. */

import { randomUUID } from "node:crypto";
import {
  asBytes,
  type CallContext,
  DOCUMENT_BYTES_MAX,
  MESSAGE_BYTES_MAX,
  type Outflow,
  streaming,
  unary,
} from "./calls.ts";
import { checkFence } from "./fence.ts";
import { keyMethods } from "./keys.ts";
import type { LogFeed } from "./logfeed.ts";
import type { GroupWish, NodeWish, Progress } from "./messages.ts";
import { CLUSTER, type Method } from "./methods.ts";
import type { ClusterView, OperatorRequest, Remote } from "./port.ts";
import { HIDDEN } from "./rights.ts";
import type { StatusFeed } from "./statusfeed.ts";
import { checkName, checkRevision, checkText, checkToken, invalid } from "./validation.ts";

/** One for each path. */
const ADDRESSES_MAX = 16;

export const CLUSTER_DEFINITION = Object.fromEntries(
  Object.entries(CLUSTER).map(([name, method]) => [name, asBytes(method as Method<unknown, unknown>)]),
);

export function clusterService(
  context: CallContext,
  view: Remote<ClusterView>,
  feed: StatusFeed,
  logs: LogFeed,
  certificate: string,
) {
  const operation = <Request>(
    method: Method<Request, Progress>,
    toRequest: (request: Request) => OperatorRequest,
  ) =>
    streaming(context, method, (request, out) =>
      view.operate(toRequest(request), (progress) => pass(out, progress)),
    );
  const nodeRequest =
    (type: "standby" | "online") =>
    (request: NodeWish): OperatorRequest => ({
      type,
      node: checkName(request.node, "the name of the node"),
      ...common(request),
    });
  const groupRequest =
    (type: "stop" | "start") =>
    (request: GroupWish): OperatorRequest => ({
      type,
      group: checkName(request.group, "the name of the group"),
      ...(request.endsRefusalOf && { endsRefusalOf: checkToken(request.endsRefusalOf, "Status") }),
      ...common(request),
    });

  return {
    status: unary(context, CLUSTER.status, () => feed.inquire()),
    log: unary(context, CLUSTER.log, ({ newest }) => logs.newest(newest)),
    watchStatus: streaming(context, CLUSTER.watchStatus, (_, out, party) => {
      const giveBack = context.shares.statusWatches.take(party);
      const leave = feed.join(out as unknown as Outflow<Buffer>);
      return () => {
        leave();
        giveBack();
      };
    }),
    move: streaming(context, CLUSTER.move, (request, out) => {
      if (request.group === "" || request.to === "") {
        throw invalid("a move needs the group's name and the node it should go to");
      }
      checkName(request.group, "the name of the group");
      checkText(request.by ?? "", "the requester");
      checkName(request.to, "the name of the node");
      const requestId = checkName(request.requestId, "the request's id", true) || randomUUID();
      return view.move({ ...request, requestId }, (progress) => pass(out, progress));
    }),

    apply: unary(
      context,
      CLUSTER.apply,
      (request) => {
        const size = Buffer.byteLength(request.yaml);
        if (size > DOCUMENT_BYTES_MAX) {
          throw invalid(`the document has ${size} bytes; expected at most ${DOCUMENT_BYTES_MAX}`);
        }
        if (request.yaml.includes(HIDDEN))
          throw invalid("the document has hidden values; get it again with a key that has the right operate");
        checkName(request.file, "the file's name", true);
        checkRevision(request.baseRevision, "base_revision");
        checkText(request.by, "the requester");
        checkText(request.note, "the note");
        return view.apply(forcedOnlyIfAsked(request));
      },
      MESSAGE_BYTES_MAX,
    ),
    getDocument: unary(context, CLUSTER.getDocument, ({ revision, hideValues = false }) =>
      view.document(checkRevision(revision, "revision"), hideValues),
    ),
    history: unary(context, CLUSTER.history, () => view.history()),
    rollback: unary(context, CLUSTER.rollback, (request) => {
      if (checkRevision(request.revision, "revision") === 0) {
        throw invalid("a rollback needs the number of a revision; `leasehold history` lists them");
      }
      checkText(request.by, "the requester");
      checkRevision(request.baseRevision ?? 0, "base_revision");
      return view.rollback(forcedOnlyIfAsked(request));
    }),
    explain: unary(context, CLUSTER.explain, ({ group }) =>
      view.explain(checkName(group, "the name of the group")),
    ),

    changeNodes: streaming(context, CLUSTER.changeNodes, (request, out) => {
      const { action, node, addresses, other, learner } = request;
      if (addresses.length > ADDRESSES_MAX) throw invalid(`a node has at most ${ADDRESSES_MAX} addresses`);
      const checked = {
        action,
        node: checkName(node, "the name of the node"),
        addresses: addresses.map((address) => checkName(address, "an address")),
        other: checkName(other, "the name of the other node", action !== "replace"),
        learner,
        witness: request.witness === true,
        ...common(request),
      };
      return view.changeNodes(checked, (progress) => pass(out, progress));
    }),
    fence: streaming(context, CLUSTER.fence, (request, out) => {
      const node = checkName(request.node, "the name of the node");
      return view.fence({ node, ...checkFence(request), ...common(request) }, (progress) =>
        pass(out, progress),
      );
    }),
    fenceHistory: unary(context, CLUSTER.fenceHistory, () => view.fenceHistory()),
    confirmStop: streaming(context, CLUSTER.confirmStop, (request, out) => {
      const checked = {
        node: checkName(request.node, "the name of the node"),
        typed: checkName(request.typed, "the name as it was typed"),
        ...common(request),
      };
      return view.confirmStop(checked, (progress) => pass(out, progress));
    }),
    rotateKeys: streaming(context, CLUSTER.rotateKeys, (request, out) =>
      view.rotateKeys(common(request), (progress) => pass(out, progress)),
    ),
    finishUpgrade: streaming(context, CLUSTER.finishUpgrade, (request, out) =>
      view.finishUpgrade(common(request), (progress) => pass(out, progress)),
    ),
    ...keyMethods(context, view, certificate),
    standby: operation(CLUSTER.standby, nodeRequest("standby")),
    online: operation(CLUSTER.online, nodeRequest("online")),
    restart: operation(CLUSTER.restart, (request) => ({
      type: "restart",
      node: checkName(request.node, "the name of the node"),
      unattended: request.unattended === true,
      ...common(request),
    })),
    stop: operation(CLUSTER.stop, groupRequest("stop")),
    start: operation(CLUSTER.start, groupRequest("start")),
    maintain: operation(CLUSTER.maintain, ({ group, on, ...asker }) => ({
      type: "maintain",
      group: checkName(group, "the name of the group", true) || null,
      on,
      ...common({ ...asker, requestId: "" }),
    })),
  };
}

/** `askedWith` is not on the wire: access.ts sets it. */
function common({ requestId, by, askedWith }: { requestId: string; by: string; askedWith?: string }) {
  return {
    ...(askedWith !== undefined && { askedWith }),
    requestId: checkName(requestId, "the request's id", true) || randomUUID(),
    by: checkText(by, "the requester"),
  };
}

function pass<Step extends { readonly done: boolean }>(out: Outflow<Step>, step: Step): void {
  out.send(step);
  if (step.done) out.end();
}

/** A request without `force` reaches the view as it did before that field. */
const forcedOnlyIfAsked = <T extends { readonly force?: boolean }>({ force, ...request }: T) => ({
  ...request,
  ...(force === true && { force }),
});
