/** What the document tells of a resource's disk. Pure. */
import { diskOf } from "../consensus/ledger/disks.ts";
import { footprintOf } from "../consensus/ledger/footprints.ts";
import type { Resource } from "../consensus/ledger/resources.ts";

export const isBind = ({ parameters: { options = "" } }: Resource): boolean =>
  /(^|,)r?bind(,|$)/.test(options);

export const isStorage = (resource: Resource): boolean => footprintOf(resource) === "storage";

/** Also an image, or a link outside /dev, which the ledger does not take for a disk. Empty if there is none. */
export function diskNameOf(resource: Resource): string {
  const isPath = resource.kind === "filesystem" && /^\/[^/]/.test(resource.subject) && !isBind(resource);
  return isPath ? resource.subject : diskOf({ ...resource, type: "resource" });
}
