/** What a file says of its groups, and their document does not keep. */
import type { GroupSpec } from "../consensus/ledger/types.ts";
import type { Source } from "./yaml.ts";

export interface Written {
  readonly at: number;
  readonly saysAny: boolean;
  /** Of groups that share an address, those without the `proofs: any` that another has. */
  readonly undecided: readonly string[];
}

/** Reading a file drops its `proofs: any`, which is the default. Joined groups say it only if each of them does. */
export function writtenGroups({ value }: Source, groups: readonly GroupSpec[]): Map<string, Written> {
  const listed = value instanceof Map ? value.get("groups") : null;
  const written = new Map<unknown, { at: number; saysAny: boolean }>(
    (Array.isArray(listed) ? listed : []).flatMap((group, at) =>
      group instanceof Map ? [[group.get("name"), { at, saysAny: group.get("proofs") === "any" }]] : [],
    ),
  );
  return new Map(
    groups.map(({ name, includes = [] }) => {
      const parts = [name, ...includes].filter((each) => written.has(each));
      const silent = parts.filter((each) => !written.get(each)!.saysAny);
      const isSaid = silent.length < parts.length;
      const at = written.get(name)?.at ?? 0;
      return [name, { at, saysAny: isSaid && silent.length === 0, undecided: isSaid ? silent : [] }];
    }),
  );
}
