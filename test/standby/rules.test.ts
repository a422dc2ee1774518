/** Switches off the pure parts of rules L4, L5, L7 and L8. `network/localswitch.test.ts` does so for the others. */
import { program } from "../lab/documents.ts";
import { off } from "../sim/mutants/mutant.ts";
import { mustBeNoticed } from "./ruleoff.ts";

const [HEALTH, TEAM] = ["network/standby/health", "network/standby/team"];

for (const one of [
  off("L4: the only node", HEALTH, "nodes + routers > 1", "true"),
  off("L4: the only node", HEALTH, "this.#blamed >= DOUBT_ROUNDS", "true"),
  off("L5: a loss of carrier", TEAM, "up: carrier.usable(now)", "up: seat.health.usable(now)"),
  off("L5: standbys that work", TEAM, "seat.apart > ROUNDS && carrier", "false && carrier"),
  off("L7: a standby", HEALTH, 'this.#silence = "unheard"', "this.#silence = null"),
  off("L7: a blocked", HEALTH, "&& !this.#shouldBeHeard(linked, hosts)", ""),
  off("L8: when the uplink", TEAM, "this.#judgeSplit(now);", ""),
  off("L8: a router on both sides", TEAM, "poller.routedIn <= seat.metIn + MEETING_ROUNDS", "true"),
  off("L8: a router that was heard", TEAM, "|| poller.round - poller.routedIn > 2 * ROUNDS", ""),
  off("L8: a standby that was replugged", HEALTH, "&& this.#upIn <= round", ""),
])
  mustBeNoticed(one, [program("test/standby/polling.test.js")]);
