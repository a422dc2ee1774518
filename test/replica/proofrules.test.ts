/** Switches off each rule about proofs and takeovers that has no simulator mutant. Its test must fail. */
import { off } from "../sim/mutants/mutant.ts";
import { noticedBy } from "./switching.ts";

noticedBy("replica/otherboots", "consensus", [
  off("another boot releases nothing", "otherboots", ' || command.type === "release"', ""),
]);
noticedBy("replica/confirm", "consensus", [
  off("the leader does not append", "requests", "this.isMistaken(envelope.commands, now)", "false"),
]);
noticedBy("fencing/executor", "fencing", [
  off("R8: two supplies", "edges/executor", "outlets.length > 1 &&", "false &&"),
]);
noticedBy("holder/handoffs", "services", [
  off("N6: another boot", "groupreports", " && !isOfAnotherBoot(basis, session)", ""),
]);
noticedBy("holder/orphaned", "services", [
  off("a holder that was cut off", "groupreports", " ?? orphanedHere(holder, lease)", ""),
  off("a later process", "sessionreports", " && acceptsReboot", ""),
  off("a process on another store", "sessionreports", "holder.incarnation === predecessor", "true"),
  off("the next process", "sessionreports", "holder.incarnation === predecessor", "false"),
]);
noticedBy("sim/orphans", "services", [
  off("P4: an orphaned group", "sessionreports", "|| continuesStore(", "|| !1 && continuesStore("),
]);
noticedBy("ledger/stores", "consensus", [
  off("a holder on the store before", "ledger/stores", " && fact.since <= earlier", ""),
  off(
    "a store that was only certified",
    "ledger/stores",
    "previous?.incarnation ??",
    "(before?.incarnation || undefined) ??",
  ),
  off("only the newest process", "ledger/stores", "fact?.incarnation === own &&", "fact !== null &&"),
]);
noticedBy("holder/group", "services", [
  off("G10: after one node", "servingright", "byHandoff: lease.handoff !== null", "byHandoff: true"),
  off("G10: what a restarted daemon", "group", "count === 1 || member.probe.rival", "member.probe.rival"),
  off("G10: what a daemon did not get", "group", "adopted ? context.found(member.spec.ip)", "adopted ? true"),
]);
noticedBy("holder/neighbours", "services", [
  off("G10: another member", "neighbours", "!stoppedByConfirmation(ledger, name)", "true"),
]);
noticedBy("holder/externalchanges", "services", [
  off(
    "G12",
    "sessionreports",
    "guard: false, reason: basis.unguarded",
    "guard: true, reason: basis.unguarded",
  ),
]);
noticedBy("daemon/founding", "daemon", [
  off("a new machine founds", "start/founding", "!permit.useUp()", "false"),
]);
noticedBy("holder/addressoptions", "services", [
  off("E2", "group", "!isMacGated(spec, context)", "false"),
  off("E3", "gateupkeep", ", ...macs]", "]"),
]);
noticedBy("holder/addressoptions", "consensus", [
  off("E4", "ledger/configure", "key of addresses.concat(macs)", "key of []"),
]);
noticedBy("daemon/rotation", "daemon", [
  off("K1: at each moment", "operations/rotatekeys", "keys.confirm(node, state)", "true"),
  off("K1: a node that cannot save", "paths/keyexchange", "throw new Error(text)", ""),
  off(
    "K2",
    "paths/keyexchange",
    "versionOf(state) > versionOf(this.#state)",
    "state.step > this.#state.step",
  ),
  off("K3", "paths/keyexchange", " && !this.#state.without.includes(node)", ""),
]);
noticedBy("daemon/learners", "daemon", [off("K1", "status/paths", "areLearners &&", "false &&")]);
