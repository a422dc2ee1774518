/**
 * The service grpc.health.v1. The name "" stands for this daemon. "group/NAME" is SERVING only on the node
 * that holds and runs the group, so an external load balancer can find the holder.
 */
import { createRequire } from "node:module";
import { LeaseholdError } from "../errors.ts";
import { asBytes, type CallContext, streaming, unary } from "./calls.ts";
import type { Method } from "./methods.ts";
import type { ClusterView, Remote } from "./port.ts";
import type { StatusFeed } from "./statusfeed.ts";
import { checkName } from "./validation.ts";

interface HealthRequest {
  readonly service: string;
}
interface HealthReply {
  readonly status: "SERVING" | "NOT_SERVING" | "SERVICE_UNKNOWN";
}
/** The right to serve can expire without an event, so a watch also polls. */
const POLL_MS = 500;
const LIST_MAX = 100;

/** The codec loads with the first call, because the parser of its .proto file costs megabytes. */
function method<Request, Reply>(name: string): Method<Request, Reply> {
  let loaded: Method<Request, Reply> | undefined;
  const codec = (): Method<Request, Reply> => {
    loaded ??= createRequire(import.meta.url)("grpc-health-check").service[name] as Method<Request, Reply>;
    return loaded;
  };
  return {
    path: `/grpc.health.v1.Health/${name}`,
    originalName: name,
    requestStream: false,
    responseStream: name === "Watch",
    requestSerialize: (request) => codec().requestSerialize(request),
    requestDeserialize: (bytes) => codec().requestDeserialize(bytes),
    responseSerialize: (reply) => codec().responseSerialize(reply),
    responseDeserialize: (bytes) => codec().responseDeserialize(bytes),
  };
}

const methods = {
  Check: method<HealthRequest, HealthReply>("Check"),
  Watch: method<HealthRequest, HealthReply>("Watch"),
  List: method<unknown, { statuses: Record<string, HealthReply> }>("List"),
};
export const HEALTH_DEFINITION = {
  check: asBytes(methods.Check),
  watch: asBytes(methods.Watch),
  list: asBytes(methods.List),
};

export function healthService(context: CallContext, view: Remote<ClusterView>, feed: StatusFeed) {
  const healthOf = async (name: string): Promise<HealthReply> => {
    const group = /^group\/(.+)$/.exec(name)?.[1];
    if (name !== "" && group === undefined) return { status: "SERVICE_UNKNOWN" };
    switch (await view.serving(group ?? null)) {
      case "serving":
        return { status: "SERVING" };
      case "not-serving":
        return { status: "NOT_SERVING" };
      case "unknown":
        return { status: "SERVICE_UNKNOWN" };
    }
  };
  return {
    check: unary(context, methods.Check, async (request) => {
      const name = checkName(request.service, "the service", true);
      const answer = await healthOf(name);
      if (answer.status === "SERVICE_UNKNOWN") {
        throw new LeaseholdError("not-found", `${name} is not known here; expected "" or "group/NAME"`);
      }
      return answer;
    }),
    watch: streaming(context, methods.Watch, (request, out) => {
      const name = checkName(request.service, "the service", true);
      let last: HealthReply["status"] | null = null;
      let asking = false;
      const sendIfChanged = (): void => {
        if (asking) return;
        asking = true;
        healthOf(name).then((answer) => {
          asking = false;
          if (answer.status === last || out.unread > 0) return;
          last = answer.status;
          out.send(answer);
        }, out.fail);
      };
      const stop = view.onChange(sendIfChanged);
      const timer = setInterval(sendIfChanged, POLL_MS);
      sendIfChanged();
      return () => {
        stop();
        clearInterval(timer);
      };
    }),
    list: unary(context, methods.List, async () => {
      const names = ["", ...(await feed.groups()).map((group) => `group/${group}`)];
      if (names.length > LIST_MAX) {
        throw new LeaseholdError(
          "busy",
          `${names.length} services exist; call Check for each, because List returns at most ${LIST_MAX}`,
        );
      }
      const statuses = await Promise.all(names.map(async (name) => [name, await healthOf(name)] as const));
      return { statuses: Object.fromEntries(statuses) };
    }),
  };
}
