/** Reads and writes the members `filesystem` and `nfs`. */
import { posix } from "node:path";
import type { NfsExport } from "../consensus/ledger/resources.ts";
import type { MemberSpec } from "../consensus/ledger/types.ts";
import { formatDuration } from "./duration.ts";
import { type FieldLocation, type FieldReader, type Fields, isGiven, UniqueValues } from "./fieldreader.ts";
import type { ResourceSyntax } from "./resourcesyntax.ts";

/** A mount replays a journal, and an unmount writes out all cached data. */
const TIMES = { startTimeout: 60_000, stopTimeout: 60_000, restarts: { limit: 0, window: 60_000 } };
const SYSTEM_FOLDER = /^\/(?:|bin|boot|etc|lib|run|sbin|usr|var|var\/lib|(?:dev|proc|sys)(?:\/.*)?)$/;
const EXPORT = ["clients", "options", "fsid"];
/** Only the name of a folder may have a space. Elsewhere it stands for a forgotten comma. */
const OPTIONS = /^\w(, +|[!-~]|(?<=(subvol|(?<!mk)dir)=[^,]*)[^\p{Cc}!-~])*$/u;
const UUID = /^[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}$/i;

export const filesystem: ResourceSyntax = {
  fields: ["at", "type", "options"],
  times: TIMES,
  nameOf: ({ parameters }) => posix.basename(parameters.at ?? ""),
  read(reading, fields, owner, claims) {
    const expected = "a device such as /dev/disk/by-id/..., LABEL=..., UUID=..., HOST:/PATH or a folder";
    const subject = reading.text(fields("filesystem"), expected, (text) => /^[\w/[]\P{Cc}*$/u.test(text));
    const at = readFolder(reading, fields("at"));
    const type = optional(reading, fields("type"), "a type such as xfs or ext4", /^\w[\w.-]*$/);
    const options = readOptions(reading, fields("options"), /^(remount|move|bg|nofail)$/);
    refuseRestarts(reading, fields("restarts"));
    if (subject === null || at === null) return null;
    // Only a file system without a device, such as tmpfs or ZFS, has a bare name.
    if (!/^\/|[=:]/.test(subject) && /^(|auto|ext\d|xfs|btrfs)$/.test(type ?? ""))
      return reading.wrong(fields("filesystem"), expected);
    if (SYSTEM_FOLDER.test(at)) return reading.wrong(fields("at"), "a folder that the system can do without");
    claims.take("mount point", at, owner, fields("at"));
    if (/^(\/dev\/|[A-Z]+=)/.test(subject)) claimDisk(claims, subject, options, owner, fields("filesystem"));
    return { subject, parameters: { at, ...(type && { type }), ...(options && { options }) }, args: [] };
  },
  write: ({ parameters }, scalar) =>
    filesystem.fields.flatMap((name) => (parameters[name] ? [`${name}: ${scalar(parameters[name])}`] : [])),
};

/** The disks of which a group has named a subvolume, in the document that is being read. */
const divided = new WeakMap<UniqueValues, Set<string>>();

/** One group may mount several Btrfs subvolumes of a disk. */
function claimDisk(
  claims: UniqueValues,
  disk: string,
  options: string,
  owner: string,
  at: FieldLocation,
): void {
  const [, subvolume] = /(?:^|,)(subvol(?:id)?=[^,]*)/.exec(options) ?? [];
  const known = divided.get(claims) ?? new Set();
  divided.set(claims, known);
  const isFurther = subvolume !== undefined && known.has(`${owner} ${disk}`);
  if (!isFurther && !claims.take("disk", disk, owner, at)) return;
  if (subvolume === undefined) return;
  known.add(`${owner} ${disk}`);
  claims.take("subvolume", `${subvolume} of ${disk}`, owner, at);
}

export const nfs: ResourceSyntax = {
  fields: [...EXPORT, "exports", "state", "grace", "threads", "serverName"],
  times: TIMES,
  nameOf: () => "nfs",
  read(reading, fields, owner, claims) {
    const only = "a machine has one NFS server, so list further folders under its exports; the server";
    claims.take("nfs", "server", owner, fields("nfs"), only);
    refuseRestarts(reading, fields("restarts"));
    const subject = readFolder(reading, fields("nfs"));
    const state = isGiven(fields("state")) ? readFolder(reading, fields("state")) : null;
    const grace = reading.duration(fields("grace"), 10_000, 0);
    if (grace && (grace > 240_000 || grace % 1000 !== 0))
      reading.wrong(fields("grace"), "whole seconds from 10s to 4m");
    const threads = reading.whole(fields("threads"), 1, 1024, 0);
    const serverName = optional(reading, fields("serverName"), "a host name", /^\w[\w.-]{0,62}$/);
    if (subject === null) return null;
    const parameters = {
      exports: JSON.stringify(readExports(reading, fields)),
      ...(state && { state }),
      ...(grace && { grace: String(grace) }),
      ...(threads && { threads: String(threads) }),
      ...(serverName && { serverName }),
    };
    return { subject, parameters, args: [] };
  },
  write({ parameters: { exports = "[]", state, grace, threads, serverName } }, scalar) {
    const [first, ...further]: NfsExport[] = JSON.parse(exports);
    const linesOf = ({ clients, options, fsid }: NfsExport): string[] => [
      `clients: [${clients.map(scalar).join(", ")}]`,
      ...(options ? [`options: ${scalar(options)}`] : []),
      ...(fsid ? [`fsid: ${UUID.test(fsid) ? scalar(fsid) : fsid}`] : []),
    ];
    return [
      ...(first ? linesOf(first) : []),
      ...(further.length > 0 ? ["exports:"] : []),
      ...further.map((each) => `  - {path: ${scalar(each.path)}, ${linesOf(each).join(", ")}}`),
      ...(state ? [`state: ${scalar(state)}`] : []),
      ...(grace ? [`grace: ${formatDuration(Number(grace))}`] : []),
      ...(threads ? [`threads: ${threads}`] : []),
      ...(serverName ? [`serverName: ${scalar(serverName)}`] : []),
    ];
  },
};

function readExports(reading: FieldReader, member: Fields): NfsExport[] {
  if (!isGiven(member("clients"))) {
    for (const at of [...EXPORT, "exports"].map(member).filter(isGiven))
      reading.complain(at, "needs clients; without them, the exports come from /etc/exports");
    return [];
  }
  const unique = new UniqueValues(reading);
  const clients = readClients(reading, member("clients"));
  const read = (fields: Fields, at: FieldLocation): NfsExport => {
    const path = readFolder(reading, at) ?? "";
    const fsid = readFsid(reading, fields("fsid"));
    unique.take("path", path, "another export", at);
    if (fsid !== "") unique.take("fsid", fsid, "another export", fields("fsid"));
    const own = fields !== member && isGiven(fields("clients"));
    // With async, the server acknowledges writes that a power cut would lose.
    const options = readOptions(reading, fields("options"), /^(async|fsid=.*)$/);
    return { path, clients: own ? readClients(reading, fields("clients")) : clients, options, fsid };
  };
  const items = isGiven(member("exports"))
    ? reading.items(member("exports"), "a list of exports", 0, 64)
    : [];
  const further = (items ?? []).flatMap(
    (at) => reading.fields(at, "a map with path", ["path", ...EXPORT]) ?? [],
  );
  return [read(member, member("nfs")), ...further.map((fields) => read(fields, fields("path")))];
}

function readClients(reading: FieldReader, at: FieldLocation): string[] {
  const items = typeof at.value === "string" ? [at] : reading.items(at, "a list of clients", 1, 64);
  const expected = 'a subnet such as 10.0.0.0/24, a host, a @netgroup or "*"';
  const fits = (text: string): boolean => /^[\w*?@:][\w*?.:-]*(\/[\d.]+)?$/.test(text);
  return (items ?? []).flatMap((item) => reading.text(item, expected, fits) ?? []);
}

function readFsid(reading: FieldReader, at: FieldLocation): string {
  if (typeof at.value === "number") return String(reading.whole(at, 0, 2 ** 31 - 1, 0));
  return optional(reading, at, "a number or a UUID", UUID) ?? "";
}

function readFolder(reading: FieldReader, at: FieldLocation): string | null {
  const path = reading.text(at, "a full path such as /srv/data", (text) => /^\/\P{Cc}*$/u.test(text));
  return path === null ? null : posix.resolve(path);
}

const optional = (reading: FieldReader, at: FieldLocation, expected: string, form: RegExp): string | null =>
  isGiven(at) ? reading.text(at, expected, (text) => form.test(text)) : null;

/** Takes a list too, because a comma ends a plain value between YAML's braces. */
function readOptions(reading: FieldReader, at: FieldLocation, refused: RegExp): string {
  const items = Array.isArray(at.value) ? reading.items(at, "a list of options", 0, 64) : [at];
  const options = (items ?? []).flatMap(
    (item) => optional(reading, item, "options with commas between them", OPTIONS)?.split(/, */) ?? [],
  );
  for (const option of options.filter((each) => refused.test(each))) {
    const why = option.startsWith("fsid=")
      ? "belongs in the field fsid"
      : "is unsafe in a takeover; remove it";
    reading.complain(at, `${option} ${why}`);
  }
  return options.join(",");
}

/** The later members would run on while this one is away. */
function refuseRestarts(reading: FieldReader, at: FieldLocation): void {
  if (at.value instanceof Map && at.value.get("limit") > 0)
    reading.complain(at, "does not apply to storage: a failure moves the whole group");
}

const isStorage = (member: MemberSpec): boolean =>
  member.type === "resource" &&
  (member.kind === "filesystem" || member.kind === "nfs" || /:(Filesystem|ZFS)$/.test(member.subject));

/** Puts an NFS server after the group's file systems and before its addresses (X7). */
export function inExportOrder(reading: FieldReader, at: FieldLocation, members: MemberSpec[]): MemberSpec[] {
  const server = members.find((member) => member.type === "resource" && member.kind === "nfs");
  if (server === undefined) return members;
  const end = members.findLastIndex(isStorage) + 1;
  const before = members.slice(0, end).filter((member) => member !== server);
  const addresses: MemberSpec[] = before.filter(({ type }) => type === "address");
  const service = before.findLast(({ type }) => type === "command" || type === "unit");
  if (service && addresses[0] && before.indexOf(addresses[0]) < before.indexOf(service))
    reading.complain(
      at,
      `addresses start after nfs; list ${service.name} before the addresses or after the storage`,
    );
  return [...before.filter(({ type }) => type !== "address"), server, ...addresses, ...members.slice(end)];
}
