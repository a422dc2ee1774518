/** The disks that only a group's holder may use (X8). The ledger stores these texts, so a change needs a level. */
import { footprintOf } from "./footprints.ts";
import type { ClusterDocument, GroupSpec, MemberSpec } from "./spec.ts";
import type { Lease, ProofKind } from "./types.ts";

const DISK = "disk ";
/** Several nodes may mount a folder or a network file system. */
const BLOCK_DEVICE = /^(\/dev\/|[A-Z]+=|-[LU])/;
/** The parameters by which the stock agents name what they activate. */
const NAMING = "vgname volgrpname lvname pool raiddev md_dev encrypted_dev config xmfile".split(" ");

/** Empty if the member names no disk. */
function diskOf(member: MemberSpec): string {
  if (member.type !== "resource" || footprintOf(member) !== "storage") return "";
  const { kind, subject, parameters, args } = member;
  if (kind === "lsb") return args[0] ?? "";
  const device = kind === "filesystem" ? subject : (parameters.device ?? "");
  return BLOCK_DEVICE.test(device) ? device : NAMING.flatMap((name) => parameters[name] ?? []).join("/");
}

/** Such as "disk /dev/sdb". */
export const disksOf = ({ members }: GroupSpec): string[] =>
  members.map(diskOf).flatMap((name) => (name === "" ? [] : [DISK + name]));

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

/** What a held lease accepts once its holder knows `spec` (N10). A dropped disk may still be mounted (X8). */
export function acceptedUnder(lease: Lease, spec: GroupSpec): readonly ProofKind[] {
  const staysHard = lease.accepts?.includes("guard") === false && lease.mayAnswer.some(isDisk);
  return staysHard ? spec.accepts.filter((kind) => kind !== "guard") : spec.accepts;
}
