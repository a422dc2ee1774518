/** Records each resource that may be there, so that any later daemon of this boot can stop it (X1). */
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../../../errors.ts";
import type { ResourceSpec } from "../../port.ts";
import type { OpenRequests } from "../delegation/requests.ts";
import type { Programs } from "./strays.ts";

export interface ResourceRecord {
  readonly spec: ResourceSpec;
  readonly marks: Readonly<Record<string, string>>;
  /** `refused`: its agent has answered the start with a fault that lasts. */
  readonly phase: "starting" | "refused" | "up" | "stopping";
  /** A program of its start has ended by itself, with an error. It may have lacked something from the outset. */
  readonly isDeclined?: true;
  /** Its agent lacked nothing just before the start. */
  readonly wasAble?: boolean;
  /** Why a monitor has failed since the start. What works afterwards may have been started by hand, unguarded. */
  readonly failure?: string;
  /** Why it has hard proofs and is refused all the same: it has ordered a unit without the operator's word (G14). */
  readonly refusal?: string;
  /** The units that it has ordered without the word. */
  readonly refusedUnits?: readonly string[];
  /** A unit or process began beside its start, and hard proofs made it needless to find out whose it is (G14). */
  readonly mayHaveUnit?: boolean;
  /** The units that it was seen to start while it had hard proofs. */
  readonly askedUnits?: readonly string[];
  /** Those among them that may be another's, because only their time ties them to this resource. */
  readonly guessedUnits?: readonly string[];
  /** The other tasks that those pull in. */
  readonly pulledTasks?: readonly string[];
  /** For the next daemon, which goes on with the watch of its start. */
  readonly openRequests?: OpenRequests | undefined;
  /** The same for its monitors, whose watch lasts as long as the resource runs. */
  readonly openOfMonitors?: OpenRequests | undefined;
  readonly programs?: Programs;
  /** The names that its file has given its guest while that ran, as far as those may still run. */
  readonly guests?: readonly string[];
}

const SUFFIX = ".resource";

export class ResourceRecords {
  readonly #folder: string;
  readonly #records = new Map<string, ResourceRecord>();

  constructor(folder: string) {
    this.#folder = folder;
    for (const file of readdirSync(folder).filter((name) => name.endsWith(SUFFIX))) {
      const record: ResourceRecord = JSON.parse(readFileSync(join(folder, file), "utf8"));
      this.#records.set(record.spec.name, record);
    }
  }

  get(name: string): ResourceRecord | undefined {
    return this.#records.get(name);
  }

  /** Within a group, in the order of their start. */
  all(): ResourceRecord[] {
    return [...this.#records.values()].sort((a, b) => a.spec.position - b.spec.position);
  }

  put(record: ResourceRecord): void {
    const file = join(this.#folder, record.spec.name + SUFFIX);
    try {
      writeFileSync(`${file}.new`, JSON.stringify(record), { mode: 0o600 });
    } catch (cause) {
      throw new Error(`cannot write its record in ${this.#folder}: ${messageOf(cause)}`, { cause });
    }
    renameSync(`${file}.new`, file);
    this.#records.set(record.spec.name, record);
  }

  delete(name: string): void {
    rmSync(join(this.#folder, name + SUFFIX), { force: true });
    this.#records.delete(name);
  }
}
