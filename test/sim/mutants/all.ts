/** The list of all mutants. */

import { DISK_MUTANTS } from "./disks.ts";
import { FENCED_MUTANTS } from "./fenced.ts";
import { HOLDER_MUTANTS } from "./holder.ts";
import { MACHINE_MUTANTS } from "./machine.ts";
import type { Mutant } from "./mutant.ts";
import { PAIR_MUTANTS } from "./pair.ts";
import { RAFT_MUTANTS } from "./raft.ts";
import { SESSION_MUTANTS } from "./sessions.ts";

export const MUTANTS: readonly Mutant[] = [
  ...SESSION_MUTANTS,
  ...HOLDER_MUTANTS,
  ...RAFT_MUTANTS,
  ...PAIR_MUTANTS,
  ...FENCED_MUTANTS,
  ...DISK_MUTANTS,
  ...MACHINE_MUTANTS,
];
