/** Resources: members that are started, monitored and stopped by operations, and that can outlive all processes. */
import type { Millis } from "../core/types.ts";

export const RESOURCE_KINDS = ["ocf", "lsb", "filesystem", "nfs"] as const;
export type ResourceKind = (typeof RESOURCE_KINDS)[number];

export interface Resource {
  readonly kind: ResourceKind;
  /** The value of the field that names the kind, such as `heartbeat:pgsql` for `ocf`. */
  readonly subject: string;
  /** The parameters of an OCF agent, or the other fields of the kind. */
  readonly parameters: Readonly<Record<string, string>>;
  /** For a script: the arguments before the action. */
  readonly args: readonly string[];
  readonly monitor: Monitor;
}

/** The parameter `exports` of an NFS server is a list of these, as JSON. An empty text stands for the default. */
export interface NfsExport {
  readonly path: string;
  readonly clients: readonly string[];
  readonly options: string;
  readonly fsid: string;
}

export interface Monitor {
  readonly every: Millis;
  readonly timeout: Millis;
  /** OCF_CHECK_LEVEL. */
  readonly depth: number;
}

/** Equal for two resources of which one can replace the other without a stop. */
export const shapeOf = ({ kind, subject, parameters, args }: Resource): string =>
  JSON.stringify([kind, subject, Object.entries(parameters).sort(), args]);

/** Leaves out the parameters, which may be secret. */
export const describeResource = ({ kind, subject, args }: Resource): string =>
  [kind, subject, ...args].join(" ");
