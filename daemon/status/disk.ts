/** Explains to the operator why a disk is not certified (R13), or has lost writes (X10). */
import type { NodeId } from "../../consensus/core/types.ts";
import type { DiskStatus } from "../../consensus/diskcertification.ts";
import { heardOf } from "../../consensus/sessions/liveness.ts";
import { describeLostWrites } from "../../services/agents/storage/btrfs.ts";
import type { NodeParts } from "../parts.ts";

const wipeAdvice = (self: NodeId): string =>
  "Stop it, put its folder data/store aside, start it with an empty one, " +
  `then \`leasehold node readmit ${self}\` on any node that votes`;

const OTHERS_GONE =
  "Only if all other nodes are gone for good, remove other-voters from the secrets directory and restart";

/** Why this node's disk is not certified, and what to do. Null if it is certified. */
export function describeDisk(disk: DiskStatus, self: NodeId): string | null {
  switch (disk.type) {
    case "certified":
      return null;
    case "founding":
      return describeFounding(disk);
    case "taking-log":
      return (
        "this node's disk is blank: the node receives the log, " +
        "and does not vote until the leader has certified the disk"
      );
    case "unknown-disk":
      return (
        `this node's disk (${disk.generation.slice(0, 12)}) is not the one that the cluster knows for ` +
        `${self}: the node receives the log and ` +
        "does not vote. If the disk was replaced on purpose, " +
        `run \`leasehold node readmit ${self}\` on any node that votes`
      );
    case "vetting":
      if (disk.copy !== undefined)
        return (
          `this node waits, because ${disk.copy} has served from an outdated store and may have left a mount. ` +
          `Reboot ${disk.copy}, or switch it off and run \`leasehold fence confirm ${disk.copy}\``
        );
      return "this node does not vote yet: it is checking with a majority that its disk is not an old copy";
    case "old-image": {
      if (disk.outgrown)
        return (
          "this machine has seen other nodes vote, and its store has not: an old copy of its disk was put back. " +
          `This node does not vote. ${wipeAdvice(self)}. ${OTHERS_GONE}`
        );
      const who = disk.by === null ? "the cluster's log" : disk.by;
      return (
        `${who} remembers a later start of this node: an old copy of its disk was put back. ` +
        "This node does not vote. Do not restart the daemon on this copy: " +
        `it may count if it starts cut off from the cluster. ${wipeAdvice(self)}`
      );
    }
    case "left-behind":
      return (
        `the cluster was recovered by force without what this node's disk knows (${disk.by} says so): ` +
        "this node does not vote " +
        "until its own log has that recovery. If it was given up then, it must not come back: stop it, " +
        "and add the machine under a new name"
      );
  }
}

function describeFounding({ missing, odd }: Extract<DiskStatus, { type: "founding" }>): string {
  if (odd !== null)
    return (
      `the cluster is not founded: ${odd} names other founders in its file than this node. ` +
      "Make the files agree, and restart"
    );
  if (missing.length > 0)
    return (
      "the cluster is not founded yet: every founder must be up once, with an empty disk; " +
      `not heard so far: ${missing.join(", ")}. If they run, ` +
      "they may refuse this node's key: see `leasehold doctor` there"
    );
  return (
    "the cluster is not founded yet: no founder is missing; a sole founder first listens for an existing cluster, " +
    `and founds none if its machine has seen other nodes vote. ${OTHERS_GONE}`
  );
}

/** Warnings about this node's disk first, then about the disks of its peers. */
export function diskWarnings(parts: NodeParts): string[] {
  const { replica, self } = parts;
  const own = describeDisk(replica.vouched, self);
  const others = (replica.ledger.document?.nodes ?? []).flatMap(({ name }) => {
    if (name === self) return [];
    const disk = diskOf(parts, name);
    if (disk === "old-image")
      return [`${name} runs on an old copy of its disk, and does not count. ${wipeAdvice(name)}`];
    return disk === "unknown-disk"
      ? [
          `${name} runs on another disk than is known as ${name}, and does not count. ` +
            `If the disk was replaced on purpose, run \`leasehold node readmit ${name}\``,
        ]
      : [];
  });
  const lost = [...replica.ledger.leases.values()]
    .flatMap(({ state, holder, disks = [] }) => (state === "held" && holder?.node === self ? disks : []))
    .flatMap(({ fileSystem, name }) => describeLostWrites(fileSystem, name) ?? []);
  return [...(own === null ? [] : [own]), ...lost, ...others];
}

/** A node's disk as it is seen here; empty when the node is not heard. */
export function diskOf({ replica, now }: NodeParts, node: NodeId): string {
  if (node === replica.self) return replica.vouched.type;
  const heard = heardOf(replica.liveness, node);
  if (heard === null) return "";
  const { newest, receivedAt } = heard;
  const doubt = replica.doubtOf(newest);
  // The ledger may know of a start or a disk that has come after that heartbeat.
  if (doubt !== null && now() - receivedAt > replica.timing.ttl) return "";
  if (doubt !== null) return doubt.kind === "older" ? "old-image" : "unknown-disk";
  return newest.store?.standing ?? "certified";
}
