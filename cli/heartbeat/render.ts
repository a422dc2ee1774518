/** Writes a draft as YAML. The library quotes whatever would not stay text. */
import { dirname, resolve } from "node:path";
import { formatCidr } from "../../configuration/addresses.ts";
import { USUAL_CONFIG } from "../connect.ts";
import { toYaml } from "../joining/files.ts";
import type { Draft, DraftNode } from "./draft.ts";
import type { Group } from "./groups.ts";
import { PATHS_MAX } from "./nodes.ts";
import { keptTiming } from "./timing.ts";

/** Relative to the node file. */
export const passwordFile = (device: string): string => `secrets/power-${device}.password`;

const unlessEmpty = <T extends object>(value: T): T | undefined =>
  Object.values(value).some((each) => each !== undefined) ? value : undefined;

export function renderDocument(draft: Draft, cluster: string, groups: readonly Group[]): string {
  const { config, keepTiming } = draft.choices;
  const { warnAfter, ...timing } = keptTiming(draft);
  const devices = draft.devices.map(({ name, fields }) => ({
    name,
    ...fields,
    "password-file": resolve(dirname(config), passwordFile(name)),
  }));
  return toYaml({
    cluster,
    nodes: draft.nodes.map(({ name, interfaces, power }) => ({
      name,
      addresses: interfaces.slice(0, PATHS_MAX).map(({ addresses }) => addresses[0]!.ip),
      power: unlessEmpty(power),
      watchdog: unlessEmpty({ device: draft.watchdog }),
    })),
    ports: unlessEmpty({ heartbeat: draft.port }),
    timing: keepTiming ? timing : undefined,
    heartbeats: unlessEmpty({
      warnAfter: keepTiming ? `${warnAfter}ms` : undefined,
      multicast: unlessEmpty(draft.multicast),
    }),
    arbitration: unlessEmpty({ targets: unlessEmpty([...draft.targets]) }),
    fencing: unlessEmpty({ devices: unlessEmpty(devices) }),
    groups: unlessEmpty(groups),
  });
}

/** With another --config, everything lies beside that file, as after `leasehold create`. */
export function renderNodeFile({ choices, carries, serial, nodes }: Draft, node: DraftNode): string {
  const usual = choices.config === USUAL_CONFIG;
  return toYaml({
    node: node.name,
    cluster: "cluster.yaml",
    data: usual ? "/var/lib/leasehold" : "data",
    runtime: usual ? "/run/leasehold" : "run",
    secrets: "secrets",
    cards: node.interfaces.map(({ name, addresses }, at) => ({
      name,
      ...(addresses.length === 1
        ? { address: formatCidr(addresses[0]!) }
        : { addresses: addresses.map(formatCidr) }),
      carries: unlessEmpty([...carries.keys()].filter((subnet) => carries.get(subnet) === at)),
    })),
    serial: serial && { ...serial, peer: nodes.find((other) => other !== node)?.name },
  });
}
