/** A status on its way between threads. Texts cross many times faster than thousands of small objects. */
import type { StatusReply } from "../../api/messages.ts";

type Groups = StatusReply["groups"];

/** Each group is JSON. */
export type PackedStatus = Omit<StatusReply, "groups"> & { readonly groups: readonly string[] };

export const unpackStatus = (packed: PackedStatus): StatusReply => ({
  ...packed,
  groups: packed.groups.map((group) => JSON.parse(group)),
});

/** The facts about a member that only its holder knows. */
export type Part = Pick<Groups[number]["parts"][number], "state" | "check">;

/** The parts of each group as JSON, by holder and group. */
export type PackedParts = ReadonlyMap<string, string>;

export const packParts = (groups: Groups): PackedParts =>
  new Map(
    groups.map((group) => [
      `${group.holder} ${group.name}`,
      JSON.stringify(group.parts.map(({ name, state, check }) => [name, { state, check }])),
    ]),
  );

/** Null if the group has another holder there. */
export function unpackParts(packed: PackedParts, holder: string, group: string): Map<string, Part> | null {
  const parts = packed.get(`${holder} ${group}`);
  return parts === undefined ? null : new Map(JSON.parse(parts));
}
