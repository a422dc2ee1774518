/** Finds the members whose mount another member would hide, or remove under a running service (X6). Pure. */

import { mountOf } from "../consensus/ledger/disks.ts";
import { impliesHardProofs } from "../consensus/ledger/fencepolicy.ts";
import type { Resource } from "../consensus/ledger/resources.ts";
import type { ClusterDocument } from "../consensus/ledger/types.ts";

export interface NestedMount {
  /** Of the inner member in the document. */
  readonly path: readonly (string | number)[];
  readonly text: string;
}

const folderOf = (path: string): string => `${path}/`.replace(/\/+/g, "/");

export const upperFolderOf = ({ parameters: { options = "" } }: Resource): string | undefined =>
  /(?:^|,)upperdir=([^,]+)/.exec(options)?.[1];

/** Where the writes to a member's mount go. */
export const sourceOf = (member: Resource): string =>
  upperFolderOf(member) ??
  (member.kind === "filesystem" ? member.subject : (member.parameters.device ?? member.args[0] ?? ""));

export const mountsIn = (document: ClusterDocument | null) =>
  (document?.groups ?? []).flatMap(({ name: group, members }, groupIndex) =>
    members.flatMap((member, index) => {
      if (member.type !== "resource") return [];
      const at = mountOf(member)?.at;
      if (at === undefined) return [];
      const path = ["groups", groupIndex, "members", index];
      return { group, index, path, at, source: sourceOf(member) };
    }),
  );

/** `real` has where the paths lead on some machine. */
export function nestedMounts(
  document: ClusterDocument | null,
  real: ReadonlyMap<string, string> = new Map(),
): NestedMount[] {
  const placeOf = (path: string): string => folderOf(real.get(path) ?? path);
  const mounts = mountsIn(document).map((each) => ({ ...each, folder: placeOf(each.at) }));
  return mounts.flatMap(({ group, index, path, at, folder, source }) => {
    const around = (place: string) =>
      mounts.find((each) => place.startsWith(each.folder) && (each.group !== group || each.index > index));
    const home = /^\/[^/]/.test(source) ? around(placeOf(source)) : undefined;
    if (home !== undefined)
      return {
        path,
        text: `${group} mounts ${source}, which lies on ${home.at}; list it in ${home.group}, after ${home.at}`,
      };
    const outer = around(folder);
    if (outer === undefined) return [];
    if (outer.folder === folder)
      return {
        path,
        text: `${group} mounts ${at}, as a member of ${outer.group} does; choose another place`,
      };
    const text =
      outer.group === group
        ? `${group} mounts ${at} before ${outer.at}, which would hide it; list ${outer.at} first`
        : `${group} mounts ${at} inside ${outer.at}, which ${outer.group} unmounts when it stops; ` +
          "put both into one group, or choose another place";
    return { path, text };
  });
}

/** A mount after the last service is of use to none, and hides the folder in which one may work. */
export const lateMounts = ({ groups }: ClusterDocument): string[] =>
  groups.flatMap(({ name, members }) => {
    const places = members.map((member) => (member.type === "resource" ? mountOf(member)?.at : undefined));
    const last = members.findLastIndex(({ type }, i) => type !== "address" && places[i] === undefined);
    const [service, at] = [members[last], places.slice(last + 1).find((each) => each !== undefined)];
    if (
      service === undefined ||
      at === undefined ||
      (service.type === "resource" && impliesHardProofs(service))
    )
      return [];
    return `group ${name}: ${service.name} starts before ${at} is mounted; if it needs that, list it later`;
  });
