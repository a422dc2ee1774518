/** Rounds of probes, and the disks that they find: wire <-> core types. An empty list takes no bytes. */
import { identityIn } from "../consensus/ledger/knowndisks.ts";
import { groupName, type KnownDisk } from "../consensus/ledger/types.ts";
import { name } from "./wire.ts";

type Listed = readonly { readonly group: string; readonly id: string }[];

const copied = (rounds: Listed) =>
  rounds.map(({ group, id }) => ({ group: groupName(name(group, "a group's name")), id }));

const copiedDisk = (disk: KnownDisk) => ({ name: disk.name, ...identityIn(disk) });

export const copyKnownDisks = (disks: readonly KnownDisk[] = []) =>
  disks.length > 0 ? { disks: disks.map(copiedDisk) } : {};

interface Rounds {
  readonly asked?: Listed;
  readonly answered?: Listed;
  readonly disks?: readonly (KnownDisk & { readonly group: string; readonly chosen?: boolean })[];
}

/** Serves both directions, because the fields are the same. */
export const copyRounds = ({ asked = [], answered = [], disks = [] }: Rounds) => ({
  ...(asked.length > 0 && { asked: copied(asked) }),
  ...(answered.length > 0 && { answered: copied(answered) }),
  ...(disks.length > 0 && {
    disks: disks.map((disk) => ({
      group: groupName(name(disk.group, "a group's name")),
      ...copiedDisk(disk),
      ...(disk.chosen && { chosen: true as const }),
    })),
  }),
});
