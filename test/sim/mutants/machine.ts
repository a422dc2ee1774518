/** Mutants of the machine thread (M). */
import { type Edit, edit, type Mutant, mutant } from "./mutant.ts";

const PENDING = "daemon/machine/thread/pending";
const WORK = "daemon/machine/addresswork";

const ofThreads = (id: string, change: Edit): Mutant => ({ ...mutant(id, change), profile: "threads" });

export const MACHINE_MUTANTS: readonly Mutant[] = [
  ofThreads(
    "M1 later work overtakes earlier work",
    edit("daemon/machine/workqueue", "this.#queue.push(", "this.#queue.unshift("),
  ),
  ofThreads("M2 an addition is not checked against the clock", edit(WORK, "now() >= deadline", "false")),
  ofThreads(
    "M3 a notification overtakes a result",
    edit(PENDING, "else if (changing !== undefined)", "else if (false)"),
  ),
  ofThreads(
    "M4 a lost removal counts as done",
    edit(
      PENDING,
      "again.push(action);",
      'this.answered({ type: "done", action: id, ok: true, detail: "" });',
    ),
  ),
  ofThreads(
    "M4 a lost addition is never answered",
    edit(PENDING, 'this.answered({ type: "done", action: id, ok: false, detail: "late" });', ";"),
  ),
  ofThreads(
    "M4 the next thread does not adopt the services",
    edit(PENDING, 'this.#deliver({ type: "machine-restarted" });', ""),
  ),
  ofThreads("M6 a removal leaves the route", edit(WORK, "options.provisionals?.remove(ip);", "")),
  ofThreads(
    "M7 the groups of the backlog never take their steps",
    edit("services/dirtygroups", "if (dirty.room <= leaving)", "if (true)"),
  ),
];
