/** The rounds of probes in a Ready: wire <-> core types. An empty list takes no bytes. */
import { groupName, type ProbeRounds } from "../consensus/ledger/types.ts";
import { name } from "./wire.ts";

type Listed = readonly { readonly group: string; readonly id: string }[];

const copied = (rounds: Listed) =>
  rounds.map(({ group, id }) => ({ group: groupName(name(group, "a group's name")), id }));

/** Serves both directions, because the fields are the same. */
export const copyRounds = ({ asked = [], answered = [] }: { [Field in keyof ProbeRounds]?: Listed }) => ({
  ...(asked.length > 0 && { asked: copied(asked) }),
  ...(answered.length > 0 && { answered: copied(answered) }),
});
