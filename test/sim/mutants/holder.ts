/** Mutants of the guard (G) and the holder. */
import { edit, type Mutant, mutant, mutantIn } from "./mutant.ts";

const GUARD = "network/guard";

export const HOLDER_MUTANTS: readonly Mutant[] = [
  mutant(
    "G1 a timeout is not cut at V",
    edit(GUARD, "Math.min(right.ttl / 2, right.validUntil - dies)", "right.ttl / 2"),
  ),
  mutant(
    "G1 V is counted from now, not from B",
    edit(
      GUARD,
      "Math.min(right.ttl / 2, right.validUntil - dies)",
      "Math.min(right.ttl / 2, right.validUntil - right.now)",
    ),
  ),
  mutantIn(
    ["serviceTrouble"],
    "G1 B of a renewal that failed is placed too early",
    edit(GUARD, "dies: Math.max(dies, guard.dies)", "dies: Math.min(dies, guard.dies + ttl / 8)"),
  ),
  mutant(
    "G2 what is armed lasts, and may be opened at any later time",
    edit(GUARD, "Math.floor(Math.max(TIMEOUT_MS_MIN, ttl / 4))", "Math.floor(4 * ttl)"),
    edit(GUARD, "right.validUntil - right.now - timeout", "right.validUntil - right.now"),
    edit(
      GUARD,
      'const timeout = lifetime(right, guard.dies);\n            return timeout >= worthwhile(ttl) ? { type: "open"',
      'const timeout = lifetime(right, right.now);\n            return timeout >= worthwhile(ttl) ? { type: "open"',
    ),
  ),
  mutantIn(
    ["clinging"],
    "G3 the gate opens beside a forgotten address",
    edit("services/gateupkeep", "if (!owned)\n            wanted = false;", ""),
  ),
  mutant(
    "G3 the gate stays open for a group whose right has ended",
    edit("services/gateupkeep", "if (here > 0 && now >= until)\n            wanted = false;", ""),
    edit(
      "services/gateupkeep",
      "validUntil = Math.min(validUntil, until);",
      "if (now < until)\n            validUntil = Math.min(validUntil, until);",
    ),
  ),
  mutantIn(
    ["isolatedRestart", "restart"],
    "G4 what was handed over outlives its V",
    edit(
      "services/servingright",
      "return basis.handed?.validUntil",
      "return basis.ttl + basis.handed?.validUntil",
    ),
  ),
  mutantIn(
    ["move", "standby"],
    "S2 the handoff is sent before everything is stopped",
    edit(
      "services/groupreports",
      "if (leave === null || !isClear(holder, local))",
      "if (leave === null || (lease.plannedSuccessor === null && !isClear(holder, local)))",
    ),
  ),
  mutantIn(
    ["move", "blip"],
    "S5 a promised lease is adopted",
    edit(
      "services/sessionreports",
      "if (isInherited(basis, lease) && !lease.promised)",
      "if (isInherited(basis, lease))",
    ),
    edit("consensus/ledger/leases", "if (fit.lease.promised)", "if (false)"),
    edit("services/servingright", "if (lease.promised && isInherited(basis, lease))", "if (false)"),
    edit("services/servingright", "if (lease?.promised === true && isInherited(basis, lease))", "if (false)"),
  ),
  mutantIn(
    ["move"],
    "S6 the successor does not repeat the release in a handoff",
    edit(
      "services/groupreports",
      "[group, { release, token }] of handoffs",
      "[group, { release, token }] of []",
    ),
  ),
  mutantIn(
    ["secondThoughts", "cable"],
    "a token that was released is served again",
    edit(
      "services/servingright",
      "if (local.release?.token === lease.token)\n        return stop(true, local.why);",
      "",
    ),
    edit("services/servingright", 'local.release?.token === lease.token ? "none" : "ours"', '"ours"'),
  ),
];
