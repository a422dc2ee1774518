/** Repeats a reservation of units that has failed, and meanwhile reports the units that anybody could start (R15). */
import { type ClusterDocument, type GroupName, servicesOf } from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import { lacksReservation } from "../../services/agents/reserved.ts";
import type { UnitState } from "../../services/agents/unit.ts";
import type { Finding } from "../../services/types.ts";

export interface ReservingDeps {
  readonly reserve: (document: ClusterDocument) => Promise<void>;
  readonly unitStates: (units: readonly string[]) => Promise<ReadonlyMap<string, UnitState>>;
  /** Whether the group's starts wait for every node's word (X9). */
  readonly hasRounds: (group: GroupName) => boolean;
  readonly found: (findings: readonly Finding[]) => void;
  readonly warn: (text: string) => void;
}

const RETRY_MS = 10_000;

export interface Reserving {
  follow(wanted: ClusterDocument): void;
  /** Resolves when the result of the newest try has been reported. */
  settled(): Promise<void>;
  close(): void;
}

export function keepReserving(deps: ReservingDeps): Reserving {
  let [tries, lastFailure] = [0, ""];
  let timer: NodeJS.Timeout | undefined;
  let newest = Promise.resolve();
  async function follow(wanted: ClusterDocument): Promise<void> {
    clearTimeout(timer);
    const own = ++tries;
    const failure = await deps.reserve(wanted).then(() => "", messageOf);
    const findings = failure === "" ? [] : await unreservedIn(wanted, failure, deps);
    if (own !== tries) return;
    if (failure !== "" && lastFailure === "")
      deps.warn(`units of groups may be started without a lease: ${failure}`);
    if (failure !== "" || lastFailure !== "") deps.found(findings);
    if (failure !== "") timer = setTimeout(() => follow(wanted), RETRY_MS).unref();
    lastFailure = failure;
  }
  return {
    follow(wanted) {
      newest = follow(wanted);
    },
    async settled() {
      for (let awaited: Promise<void> | null = null; awaited !== newest; await awaited) awaited = newest;
    },
    close() {
      tries += 1;
      clearTimeout(timer);
    },
  };
}

/** The patrol itself reports a systemd that does not answer. */
async function unreservedIn(
  { groups }: ClusterDocument,
  why: string,
  deps: ReservingDeps,
): Promise<Finding[]> {
  const members = groups.flatMap((group) =>
    servicesOf(group).flatMap((member) =>
      member.type === "unit" ? { group: group.name, unit: member.unit } : [],
    ),
  );
  const states = await deps.unitStates(members.map(({ unit }) => unit)).catch(() => null);
  return members
    .filter(({ unit }) => states?.has(unit) && lacksReservation(states.get(unit)!))
    .map(({ group, unit }) => ({
      group,
      text: `${unit} is not reserved, so it may be started without a lease (${why}); mend that`,
      ...(deps.hasRounds(group) && { cause: "not-clear" }),
    }));
}
