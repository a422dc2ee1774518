/** The agent Filesystem asks only whether anything is at its mount point. This adds the rest (X5, X6). */

import { isBind, mountedNameOf, mountOf } from "../../disknames.ts";
import type { Resource } from "../../port.ts";
import { PHRASES, ResourceError } from "../../resources.ts";
import { groupOf } from "../files.ts";
import { type Health, type Operation, type ResourceAgent, works } from "../resources/agent.ts";
import { ResourceRecords } from "../resources/records.ts";
import { ruleOutOtherMounts } from "./bootmounts.ts";
import { findSource, mountPointOf, namesDisk } from "./disks.ts";
import { usersOfDisks } from "./diskusers.ts";
import { asMount, BY_LOOP, inTheWay, isForReading, isWronglyReadOnly } from "./filesystem.ts";
import { formerDisks, nameOf, noteAsMounted, noteLoop, usersOfOwnDisks } from "./formerdisks.ts";
import { requireClearedDisk } from "./identity.ts";
import { awaitMountsAbove, whyMountIsMissed } from "./latemounts.ts";
import { listMounts, type Mount, mountsToward } from "./mounts.ts";
import { otherGroupsOn, spareOriginals } from "./othermounts.ts";
import { forgetMount, hasNote, notedMount, noteMount, ownMount, type Place } from "./ownmount.ts";
import { learnLayout, requireRecoverable, requireUnusedByGroup, stampMount, thaw } from "./preparations.ts";
import { whyReplaced, whyStaleBind } from "./replaced.ts";
import { requireNoTwin } from "./twins.ts";
import { nameUsers } from "./users.ts";

const NEVER_WRITABLE = ["iso9660", "squashfs", "erofs", "udf"];
const lacksWriting = (resource: Resource, mount: Mount): boolean =>
  isWronglyReadOnly(resource, mount) && !NEVER_WRITABLE.includes(mount.type);

/** Of several members that mount one disk, the last to stop tests it. */
const isSharedInGroup = (source: string, { name, runtimeDirectory }: Operation): boolean =>
  new ResourceRecords(runtimeDirectory)
    .all()
    .some(
      ({ spec }) =>
        spec.name !== name && groupOf(spec.name) === groupOf(name) && mountOf(spec)?.source === source,
    );

export function withMountsElsewhere(resource: Resource, agent: ResourceAgent): ResourceAgent {
  const mount = mountOf(resource);
  if (mount === null) return agent;
  // The script of Linux-HA has the options as its fourth argument.
  const parameters = { options: resource.args[3] ?? "", ...resource.parameters };
  const member = { ...resource, parameters };
  return asMount(mount.at, {
    ...agent,
    objection: async (operation) =>
      (await agent.objection?.(operation)) ??
      (await objection(resource, await look(member, operation), operation)) ??
      whyMountIsMissed(mount.source, mount.at, operation),
    async start(operation) {
      forgetMount(operation);
      await awaitMountsAbove(mount.source, mount.at, operation);
      let seen = await look(member, operation);
      if (seen.place.disk === null && namesDisk(mount.source)) {
        // As the agent would: an earlier member may just have attached the disk.
        await operation.run(["sh", "-c", "udevadm settle --timeout 10"]);
        seen = await look(member, operation);
      }
      const refusal = await objection(resource, seen, operation);
      if (refusal !== null) throw new Error(refusal);
      const { devices } = await requireClearedDisk(resource, seen.place, operation);
      const isNew = mountAt(seen.place.at) === undefined;
      if (isNew) {
        const users = isSharedInGroup(mount.source, operation)
          ? []
          : await usersOfDisks(seen.place, operation);
        if (users.length > 0)
          throw new ResourceError(
            `it ${PHRASES["found-active"]}: ${mount.source} is in use by ${nameUsers(users)}; free it`,
            "found-active",
          );
        await requireNoTwin(resource, seen.place, operation, devices);
        await requireUnusedByGroup(resource, seen.place.at, operation);
      }
      await learnLayout(resource, seen.place, operation);
      if (isNew) await requireRecoverable(resource, seen.place, operation);
      if (seen.place.disk !== null) noteAsMounted(mount.source, seen.place.disk, operation);
      await agent.start(operation);
      const made = mountAt(seen.place.at);
      if (made === undefined) return;
      noteMount(made, operation);
      if (seen.place.image !== null) noteLoop(mount.source, made, operation);
      // mount falls back to read-only on a write-protected disk.
      if (lacksWriting(member, made))
        throw new Error(`${mount.source} could not be mounted for writing; see dmesg`);
      if (isNew && (seen.place.disk ?? seen.place.image) !== null) await stampMount(made, operation);
    },
    async stop(operation) {
      const found = mountAt(await mountPointOf(mount.at, operation.run));
      if (found !== undefined) {
        // The agent would kill the users of any mount. The probe after the stop finds the member's own.
        if (hasNote(operation) && (await look(member, operation)).foreign) return;
        await prepareUnmount(member, found, operation);
      }
      await agent.stop(operation);
      if (notedMount(operation) === undefined) forgetMount(operation);
    },
    monitor: async (operation) => judge(member, await agent.monitor(operation), operation),
  });
}

const mountAt = (at: string): Mount | undefined => listMounts().findLast((mount) => mount.at === at);

interface Seen {
  readonly place: Place;
  readonly own?: Mount | undefined;
  /** What a process finds at the mount point, if that is a mount of something else. */
  readonly foreign?: Mount | undefined;
}

/** Also notes the disk, whose name may vanish while it is mounted. */
async function look(resource: Resource, operation: Operation): Promise<Seen> {
  const { source, at: written } = mountOf(resource)!;
  const { disk, image } = await findSource(source, operation.run);
  const at = await mountPointOf(written, operation.run);
  const place = {
    at,
    disk,
    image,
    isDisk: disk !== null,
    former: await formerDisks(nameOf(source, resource), { disk, image }, at, operation),
  };
  // Any other mount is known only by the note of its start.
  const isKnown = image !== null || (disk !== null && !BY_LOOP.test(resource.parameters.options ?? ""));
  const own = isKnown ? await ownMount(resource, place, operation, false) : notedMount(operation);
  const found = mountsToward(at).at(-1);
  const isForeign = own === undefined ? isKnown && found?.at === at : found?.id !== own.id;
  return { place, own, foreign: isForeign ? found : undefined };
}

async function objection(
  resource: Resource,
  { place, foreign }: Seen,
  operation: Operation,
): Promise<string | null> {
  return (await ruleOutOtherMounts(resource, place, operation)) ?? (foreign ? inTheWay(foreign) : null);
}

/** The agent unmounts all that lies on its mount. */
async function prepareUnmount(resource: Resource, mount: Mount, operation: Operation): Promise<void> {
  const table = listMounts();
  const others = otherGroupsOn(mount, table, operation);
  if (others.length > 0) throw new Error(`${mount.at} is in use by ${nameUsers(others)}`);
  await spareOriginals(mount, table, operation);
  if (mountedNameOf(resource) !== "") await thaw(mount.at, operation);
}

/** Holds the agent's answer against what the kernel shows. */
async function judge(resource: Resource, health: Health, operation: Operation): Promise<Health> {
  if (operation.recurs && health.state === "failed") return health;
  const { source } = mountOf(resource)!;
  const { place, own, foreign } = await look(resource, operation);
  const failed = (why: string): Health => ({ state: "failed", why });
  const misled = foreign && `${place.at} leads to ${foreign.source} at ${foreign.at}`;
  if (misled && own !== undefined) return { ...failed(`its mount is hidden: ${misled}`), isInUse: true };
  if (misled && operation.recurs) return failed(misled);
  if (!misled && works(health)) {
    if (own === undefined || !operation.recurs) return health;
    const subject = resource.parameters.device ?? resource.args[0] ?? "";
    const replaced = isBind(resource)
      ? await whyStaleBind({ ...resource, subject }, own, isForReading(resource), operation)
      : await whyReplaced(resource, place, own, operation);
    if (replaced !== null) return failed(replaced);
    noteMount(own, operation);
    if (lacksWriting(resource, own)) return failed(`${place.at} is read-only; see dmesg`);
    // XFS fails every stat after it has shut down.
    const test = place.isDisk ? await operation.run(["stat", `${place.at}/.`]) : null;
    return test === null || test.status === 0 ? health : failed(`the test of ${place.at} ${test.summary}`);
  }
  // An agent that fails may not have looked at all.
  const users = isSharedInGroup(source, operation)
    ? []
    : await usersOfOwnDisks(nameOf(source, resource), place, operation);
  if (users.length > 0)
    return { ...failed(`${source} is in use by ${nameUsers(users)}; free it`), isInUse: true };
  return misled ? { state: "stopped", why: misled } : health;
}
