/** The disks that only a group's holder may use (X8). The ledger stores these texts, so a change needs a level. */
import { footprintOf } from "./footprints.ts";
import { groupSpecOf, tokenOf } from "./query.ts";
import { type Resource, shapeOf } from "./resources.ts";
import type { ClusterDocument, GroupSpec, MemberSpec, ResourceMember } from "./spec.ts";
import type { GroupName, Lease, Ledger, ProofKind } from "./types.ts";

const DISK = "disk ";
/** Several nodes may mount a folder or a network file system. */
const BLOCK_DEVICE = /^(\/dev\/|[A-Z]+=|-[LU])/;
/** The parameters by which the stock agents name what they activate. */
const NAMING = "vgname volgrpname lvname pool raiddev md_dev encrypted_dev config xmfile".split(" ");

/** Empty if the member names no disk. */
export function diskOf(member: MemberSpec | (Resource & { readonly type: "resource" })): string {
  if (member.type !== "resource" || footprintOf(member) !== "storage") return "";
  const { kind, subject, parameters, args } = member;
  if (kind === "lsb") return args[0] ?? "";
  const device = kind === "filesystem" ? subject : (parameters.device ?? "");
  return BLOCK_DEVICE.test(device) ? device : NAMING.flatMap((name) => parameters[name] ?? []).join("/");
}

/** Such as "disk /dev/sdb". */
export const disksOf = ({ members }: GroupSpec): string[] =>
  members.map(diskOf).flatMap((name) => (name === "" ? [] : [DISK + name]));

export const nameOfDisk = (text: string): string => text.slice(DISK.length);

export const isDisk = (text: string): boolean => text.startsWith(DISK);

/** A disk that the lease's holder may use, and that `next` newly gives to another group; or null. */
export function movedDisk(lease: Lease, current: ClusterDocument | null, next: ClusterDocument) {
  for (const disk of lease.mayAnswer.filter(isDisk)) {
    const usersIn = (document: ClusterDocument | null) =>
      (document?.groups ?? []).filter((spec) => disksOf(spec).includes(disk)).map(({ name }) => name);
    const before = [lease.group, ...usersIn(current)];
    const to = usersIn(next).find((name) => !before.includes(name));
    if (to !== undefined) return { disk, to };
  }
  return null;
}

const unnamedIn = (spec: GroupSpec | null): ResourceMember[] =>
  (spec?.members ?? [])
    .flatMap((member) => (member.type === "resource" && /^(ocf|lsb)$/.test(member.kind) ? member : []))
    .filter((member) => footprintOf(member) !== "processes" && diskOf(member) === "");

/**
 * An agent or a script may use a disk that it does not name. Returns one that the lease's group has lost or changed
 * since its grant, if `next` newly gives that agent to another group. The ledger's own rules do not depend on this.
 */
export function movedUnnamed({ revisions, epoch, document }: Ledger, lease: Lease, next: ClusterDocument) {
  const has = (where: ClusterDocument | null, group: GroupName, member: Resource) =>
    unnamedIn(groupSpecOf({ document: where }, group)).some((each) => shapeOf(each) === shapeOf(member));
  const first = revisions.findLastIndex(({ index }) => tokenOf(epoch, index) < lease.token);
  const lost = revisions
    .slice(Math.max(0, first))
    .map((revision) => groupSpecOf(revision, lease.group))
    .flatMap((spec) => (spec?.proofs === "hard" ? unnamedIn(spec) : []))
    .filter((member) => !has(next, lease.group, member));
  for (const member of lost) {
    const to = next.groups.find(
      (spec) =>
        spec.name !== lease.group &&
        unnamedIn(spec).some((each) => each.subject === member.subject && !has(document, spec.name, each)),
    );
    if (to !== undefined) return { disk: `member ${member.name}`, to: to.name };
  }
  return null;
}

/** What a held lease accepts once its holder knows `spec` (N10). A dropped disk may still be mounted (X8). */
export function acceptedUnder(lease: Lease, spec: GroupSpec): readonly ProofKind[] {
  const staysHard = lease.accepts?.includes("guard") === false && lease.mayAnswer.some(isDisk);
  return staysHard ? spec.accepts.filter((kind) => kind !== "guard") : spec.accepts;
}
