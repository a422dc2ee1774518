/** Calls a resource agent by the OCF resource agent API 1.1. */
import { join } from "node:path";
import type { Resource } from "../../port.ts";
import { type Health, type Operation, type ResourceAgent, type RunProgram, succeed } from "./agent.ts";

const ocfRoot = (): string => process.env.OCF_ROOT ?? "/usr/lib/ocf";

export const ocfProgram = (subject: string): string => join(ocfRoot(), "resource.d", ...subject.split(":"));

const STATES: Readonly<Record<number, Health["state"]>> = {
  0: "running",
  7: "stopped",
  8: "running",
  190: "degraded",
  191: "degraded",
};

export function ocfAgent({ subject, parameters, monitor }: Resource): ResourceAgent {
  const [provider = "", type = ""] = subject.split(":");
  const call = (run: RunProgram, action: string, { name, timeout }: Operation) =>
    run([ocfProgram(subject), action], {
      OCF_ROOT: ocfRoot(),
      OCF_RA_VERSION_MAJOR: "1",
      OCF_RA_VERSION_MINOR: "1",
      OCF_RESOURCE_INSTANCE: name,
      OCF_RESOURCE_PROVIDER: provider,
      OCF_RESOURCE_TYPE: type,
      // Not part of the API, but many agents plan their stop by it.
      OCF_RESKEY_CRM_meta_timeout: String(timeout),
      ...(action === "monitor" && { OCF_CHECK_LEVEL: String(monitor.depth) }),
      ...Object.fromEntries(Object.entries(parameters).map(([key, value]) => [`OCF_RESKEY_${key}`, value])),
    });
  return {
    async start(operation) {
      await succeed(`${subject} start`, call(operation.launch, "start", operation));
    },
    async monitor(operation) {
      const { status, summary } = await call(operation.run, "monitor", operation);
      return { state: STATES[status ?? 1] ?? "failed", why: `${subject} monitor ${summary}` };
    },
    async stop(operation) {
      await succeed(`${subject} stop`, call(operation.run, "stop", operation));
    },
  };
}
