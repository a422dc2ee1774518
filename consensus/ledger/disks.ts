/** The disks that only a group's holder may use (X8). The ledger stores these texts, so a change needs a level. */

import { footprintOf } from "./footprints.ts";
import { groupSpecOf, maintainedBy, tokenOf } from "./query.ts";
import { type Resource, shapeOf } from "./resources.ts";
import type { ClusterDocument, GroupSpec, MemberSpec, ResourceMember } from "./spec.ts";
import type { GroupName, Lease, Ledger } from "./types.ts";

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

export const isBind = ({ parameters: { options = "" } }: Resource): boolean =>
  /(^|,)r?bind(,|$)/.test(options);

const OF_DISKS = /^(ext[234]|xfs|btrfs|f2fs|jfs|reiserfs|vfat|exfat|ntfs3?)$/;
const NO_PATH = /^($|-|[A-Z]+=)/;

const typeOf = ({ parameters, args }: Resource): string =>
  parameters.type ?? parameters.fstype ?? args[2] ?? "";

/** Agents run in the root folder, so a path works there without its first slash. */
const fromRoot = (path: string): string =>
  path.startsWith("/") ? path : `/${path.replace(/^(\.\.?\/)+/, "")}`;

/** Null unless the member mounts. The script of Linux-HA takes the parameters of the agent as arguments. */
export function mountOf(resource: Resource): { readonly source: string; readonly at: string } | null {
  const { kind, subject, parameters, args } = resource;
  if (kind !== "filesystem" && !/(^|[:/])Filesystem$/.test(subject)) return null;
  const ofAgent = kind === "lsb" ? args : [parameters.device, parameters.directory];
  const [source = "", at = ""] = kind === "filesystem" ? [subject, parameters.at] : ofAgent;
  if (at === "") return null;
  const isPath = /^(\.\.?|dev)\//.test(source) || (OF_DISKS.test(typeOf(resource)) && !NO_PATH.test(source));
  return { source: isBind(resource) ? "" : isPath ? fromRoot(source) : source, at: fromRoot(at) };
}

/** No copy takes these names over. Any other may go by content, by order, by a slot or by a link (X10). */
export const FIXED_NAME =
  /^\/dev\/(disk\/by-id\/(wwn-|scsi-[23]|nvme-(eui|uuid)\.|virtio-|dm-uuid-(part\d+-)?mpath-)|rbd\/|zvol\/|drbd)/;

/** The name of the device or image that the member mounts. Empty if there is none, as with NFS. */
export function mountedNameOf(resource: Resource): string {
  const source = mountOf(resource)?.source ?? "";
  // Two slashes begin a share of SMB, unless they come from a path such as "$ROOT/dev/sdb".
  const type = typeOf(resource);
  const isLocal = /^(auto)?$/.test(type) ? /^\/\/(dev)?\//.test(source) : !/cifs|smb/.test(type);
  if (isLocal && source.startsWith("//")) return source;
  return /^(\/[^/]|[A-Z]+=|-[LU]|--(uuid|label))/.test(source) ? source : "";
}

/** Also an image, or a link outside /dev, which a grant does not record. Empty if there is none. */
export const diskNameOf = (resource: Resource): string =>
  mountedNameOf(resource) || diskOf({ ...resource, type: "resource" });

/** Such as "disk /dev/sdb". */
export const disksOf = ({ members }: GroupSpec): string[] =>
  members.map(diskOf).flatMap((name) => (name === "" ? [] : [DISK + name]));

/** The same, by every kind of name. */
export const allDisksOf = (spec: GroupSpec | null): string[] =>
  (spec?.members ?? [])
    .map((member) => (member.type === "resource" ? diskNameOf(member) : ""))
    .flatMap((name) => (name === "" ? [] : [DISK + name]));

/** What the holder may use once `spec` has replaced `before`. A dropped disk may still be mounted. */
export function withDroppedDisks(used: readonly string[], before: GroupSpec | null, spec: GroupSpec) {
  if (before === spec) return used;
  const kept = allDisksOf(spec);
  const dropped = allDisksOf(before).filter((disk) => !kept.includes(disk));
  const shapes = unnamedIn(spec).map(shapeOf);
  for (const member of before?.proofs === "hard" ? unnamedIn(before) : [])
    if (!shapes.includes(shapeOf(member))) dropped.push(`${DISK}of ${member.name}`);
  return dropped.every((disk) => used.includes(disk)) ? used : [...new Set([...used, ...dropped])];
}

export const nameOfDisk = (text: string): string => text.slice(DISK.length);

export const isDisk = (text: string): boolean => text.startsWith(DISK);

/**
 * A disk that the lease's holder may use, and that `next` newly gives to another group; or null. The ledger's own
 * rule must match that of older releases, so only `apply` knows `everyName`.
 */
export function movedDisk(
  lease: Lease,
  current: ClusterDocument | null,
  next: ClusterDocument,
  everyName = false,
) {
  const own = everyName ? allDisksOf(groupSpecOf({ document: current }, lease.group)) : [];
  const disksIn = everyName ? allDisksOf : disksOf;
  for (const disk of new Set([...lease.mayAnswer.filter(isDisk), ...own])) {
    const usersIn = (document: ClusterDocument | null) =>
      (document?.groups ?? []).filter((spec) => disksIn(spec).includes(disk)).map(({ name }) => name);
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
export function movedUnnamed(ledger: Ledger, lease: Lease, next: ClusterDocument) {
  const { document } = ledger;
  const has = (where: ClusterDocument | null, group: GroupName, member: Resource) =>
    unnamedIn(groupSpecOf({ document: where }, group)).some((each) => shapeOf(each) === shapeOf(member));
  const lost = specsSinceGrant(ledger, lease)
    .filter(isHard)
    .flatMap(unnamedIn)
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

function specsSinceGrant({ revisions, epoch }: Ledger, { group, token }: Lease): GroupSpec[] {
  const first = revisions.findLastIndex(({ index }) => tokenOf(epoch, index) < token);
  return revisions.slice(Math.max(0, first)).flatMap((revision) => groupSpecOf(revision, group) ?? []);
}

const isHard = ({ proofs }: GroupSpec): boolean => proofs === "hard";

/** The words before a command's own program. */
const WRAPS = /^-|=|(^|\/)(env|setpriv|nice|sudo|runuser|(ba|da)?sh|python[\d.]*|perl|node|java)$/;

/** What follows it tells instances apart, and is not shown: parameters may be secret. */
const DETAIL = "\0";

/** The units by which packages run the server of an agent or a script. */
type UnitsOf = (resource: Resource) => readonly string[];

/** With `broadly`, a service is also the same with other arguments, or as an instance of its template. */
const servicesIn = (spec: GroupSpec | null, broadly: boolean, unitsOf: UnitsOf): string[] =>
  (spec?.members ?? []).flatMap((member) => {
    if (member.type === "address") return [];
    if (member.type === "resource")
      return footprintOf(member) === "storage"
        ? []
        : [
            `service ${member.subject}${DETAIL}${shapeOf(member)}`,
            ...unitsOf(member).map((unit) => `unit ${unit}.service`),
          ];
    const names =
      member.type === "unit"
        ? [`unit ${member.unit}`, `unit ${member.unit.replace(/@.*\./, ".")}`]
        : [
            `command ${member.command.join(" ")}`,
            `command ${member.command.find((word) => !WRAPS.test(word))}`,
          ];
    return broadly ? names : names.slice(0, 1);
  });

/** The same for any service. Without hard proofs, a lost one counts only until the group runs again. */
export function movedService(
  ledger: Ledger,
  lease: Lease,
  next: ClusterDocument,
  unitsOf: UnitsOf = () => [],
) {
  const hasDropped = lease.report?.state === "running" && maintainedBy(ledger, lease.group) === null;
  const specs = specsSinceGrant(ledger, lease).filter((spec) => isHard(spec) || !hasDropped);
  const namesIn = (spec: GroupSpec | null): string[] => servicesIn(spec, specs.some(isHard), unitsOf);
  const had = [
    ...namesIn(groupSpecOf(ledger, lease.group)),
    ...specs.flatMap((spec) => servicesIn(spec, false, unitsOf)),
  ];
  const kept = had.length === 0 ? [] : namesIn(groupSpecOf({ document: next }, lease.group));
  for (const service of had.filter((each) => !kept.includes(each))) {
    const to = next.groups.find(
      (spec) => namesIn(spec).includes(service) && !namesIn(groupSpecOf(ledger, spec.name)).includes(service),
    );
    if (to !== undefined) return { disk: service.split(DETAIL)[0]!, to: to.name };
  }
  return null;
}

export const mountsDisk = (spec: GroupSpec | null): boolean =>
  spec?.members.some((member) => member.type === "resource" && mountedNameOf(member) !== "") === true;
