/**
 * Protocol levels let two releases run in one cluster. Every addition to the log, snapshots, heartbeats or
 * messages belongs to a level, and so does every new meaning of a command. A log entry puts a level in force
 * once all nodes support it. All replicas therefore apply an entry by the same rules. docs/upgrades.md lists
 * the levels.
 */

import { recallActive } from "./activemembers.ts";
import { hasAddressOptions } from "./addressoptions.ts";
import { CAUSES_FROM } from "./causes.ts";
import { hasChecks } from "./checks.ts";
import { hasRemoteDevices } from "./devices.ts";
import { FENCE_POLICY_FROM, hasFencePolicy } from "./fencepolicy.ts";
import { KEYS_FROM_LEVEL, OF_NODE, REQUESTER_FROM_LEVEL, REVOCATION_FROM_LEVEL } from "./keys.ts";
import { type CommandOf, refuse } from "./refuse.ts";
import { SHOTS_FROM } from "./shots.ts";
import { TIES_FROM } from "./ties.ts";
import type { Command, Ledger, LedgerEvent } from "./types.ts";

/** The level of the first release. A node or record that names no level has this one. */
export const FIRST_LEVEL = 1;
/** This build supports all levels up to this one. */
export const NEWEST_LEVEL = 4;

/** The level in force. */
export const levelOf = ({ level }: Pick<Ledger, "level">): number => level;

/** From this level on, a Report may carry `failing`. */
export const FAILING_FROM = 2;

/** From this level on, a node reports its standby interfaces. */
export const POLLED_FROM = 3;

/** From this level on, a Ready may say that its node is shutting down. */
export const LEAVING_FROM = 4;

/** From this level on, a Ready carries rounds of probes, and the disks that they find. */
export const ROUNDS_FROM = 4;

/** From this level on, a group lists the members that must stay within their guard. */
export const GUARDED_FROM = 4;

/** The lowest level that allows this command. */
export function levelNeeded(command: Command): number {
  if (command.askedWith !== undefined) return REVOCATION_FROM_LEVEL;
  switch (command.type) {
    case "shot":
    case "shot-outlived":
    case "may-switch-on":
    case "outlet":
    case "reading":
      return SHOTS_FROM;
    case "free-disks":
      return ROUNDS_FROM;
    case "mounts":
      return TIES_FROM;
    case "watchdog":
      return FENCE_POLICY_FROM;
    case "configure":
      if (command.document.groups.some(({ guarded, allowed }) => guarded ?? allowed)) return GUARDED_FROM;
      if (command.document.groups.some(({ members }) => members.some(({ type }) => type === "resource")))
        return 3;
      if (command.document.groups.some(({ replicaOf }) => replicaOf !== undefined)) return 3;
      if (command.document.heartbeats !== undefined) return 3;
      if (command.document.groups.some(({ needs, includes }) => (needs ?? includes) !== undefined)) return 3;
      if (hasRemoteDevices(command.document)) return 3;
      if (hasFencePolicy(command.document)) return FENCE_POLICY_FROM;
      if (hasAddressOptions(command.document)) return 3;
      // Earlier releases cannot read a file with such a TTL.
      if (command.document.timing.ttl >= 75 && command.document.timing.ttl < 100) return 3;
      return hasChecks(command.document) ? 2 : FIRST_LEVEL;
    case "key":
      return command.name.startsWith(OF_NODE) ? REVOCATION_FROM_LEVEL : KEYS_FROM_LEVEL;
    case "move":
    case "acquire":
      if ("key" in command) return REVOCATION_FROM_LEVEL;
      return command.by === undefined ? FIRST_LEVEL : REQUESTER_FROM_LEVEL;
    case "cards":
      return command.cards.some(({ polled }) => polled !== undefined) ? POLLED_FROM : FIRST_LEVEL;
    case "ready":
      if (command.leaving) return LEAVING_FROM;
      if ((command.asked ?? command.answered ?? command.disks) !== undefined) return ROUNDS_FROM;
      return command.unfit?.some(({ cause }) => cause !== undefined) ? CAUSES_FROM : FIRST_LEVEL;
    case "forgive":
      return command.token === undefined ? FIRST_LEVEL : CAUSES_FROM;
    case "release":
      return command.cause === undefined ? FIRST_LEVEL : CAUSES_FROM;
    case "report":
      if (command.cause !== undefined) return CAUSES_FROM;
      return command.failing === true ? FAILING_FROM : FIRST_LEVEL;
    default:
      return FIRST_LEVEL;
  }
}

/** Every node supported the level when this was proposed. A build that does not fails to decode it. */
export function raiseLevel(ledger: Ledger, command: CommandOf<"raise-level">): LedgerEvent[] {
  const { to, by } = command;
  if (to <= ledger.level) {
    return refuse(command, "duplicate", `Level ${ledger.level} is in force already.`);
  }
  const recalls = ledger.level < CAUSES_FROM && to >= CAUSES_FROM;
  ledger.level = to;
  if (recalls) recallActive(ledger);
  return [{ type: "level-raised", level: to, by }];
}

/** Returns null if the level in force allows the command. */
export function refuseTooNew(ledger: Ledger, command: Command): LedgerEvent[] | null {
  const needed = levelNeeded(command);
  if (needed <= ledger.level) return null;
  const detail = `It counts from level ${needed} on, and level ${ledger.level} is in force.`;
  return refuse(command, "level", detail);
}
