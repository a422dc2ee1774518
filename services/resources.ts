/** What the holder and the runner of resources say to each other. Pure. */
import { footprintOf } from "../consensus/ledger/footprints.ts";
import { shapeOf } from "../consensus/ledger/resources.ts";
import type { ResourceMember } from "../consensus/ledger/spec.ts";
import type { ClusterDocument, GroupName, GroupSpec } from "../consensus/ledger/types.ts";
import { FOUND_ACTIVE, WRONG_EVERYWHERE } from "./placement/verdicts.ts";
import type { ResourceSpec } from "./port.ts";

export { FOUND_ACTIVE, WRONG_EVERYWHERE };
export const WRONG_HERE = "it cannot run on this node";
/** The detail of an adoption that found nothing to adopt. The resource is not at fault. */
export const NOT_ADOPTED = "it did not outlast the previous daemon";

/** Whether a restart on this node would be in vain. */
export const isLasting = (why: string): boolean => why.includes(WRONG_HERE) || why.includes(WRONG_EVERYWHERE);

export function resourceSpecOf(group: GroupSpec, member: ResourceMember, position: number): ResourceSpec {
  const { check, restarts, ...resource } = member;
  // In a group with hard proofs, a script of any name may be what activates the storage.
  const onlyProcesses =
    footprintOf(member) === "processes" && (member.kind === "ocf" || group.proofs !== "hard");
  return {
    ...resource,
    name: `${group.name}.${member.name}`,
    shape: shapeOf(member),
    position,
    onlyProcesses,
  };
}

export interface GroupResources {
  readonly group: GroupName;
  readonly specs: readonly ResourceSpec[];
  /** A probe counts for as long as this stays the same. */
  readonly key: string;
}

const known = new WeakMap<ClusterDocument, readonly GroupResources[]>();

/** The groups that have resources. Cached, because the holder asks at many events. */
export function resourcesIn(document: ClusterDocument): readonly GroupResources[] {
  const found = known.get(document) ?? document.groups.flatMap(resourcesOf);
  known.set(document, found);
  return found;
}

function resourcesOf(spec: GroupSpec): GroupResources[] {
  const { name: group, members } = spec;
  const specs = members.flatMap((member, position) =>
    member.type === "resource" ? [resourceSpecOf(spec, member, position)] : [],
  );
  return specs.length === 0
    ? []
    : [{ group, specs, key: specs.map(({ name, shape }) => name + shape).join() }];
}
