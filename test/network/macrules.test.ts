/** Switches off each rule about MAC addresses that needs a kernel. Its test must fail. */
import { noticedBy } from "../replica/switching.ts";
import { off } from "../sim/mutants/mutant.ts";

noticedBy("network/upkeep", "network", [
  off("E1: a closed gate", "mac/gate", 'verdict("drop")', 'verdict("accept")'),
  off("E1: a closed gate", "mac/gate", "own === undefined", "true"),
  off("E1: no floating", "mac/links", "parent.macvlanOf !== null", "false"),
  off("E2: a new machine thread", "mac/links", "link.index !== takeover.gatedIndex", "false"),
  off("E3: an address that a DHCP", "mac/links", "floats(each.ip)", "true"),
  off("E5", "mac/setaside", "link?.mac === takeover.mac", "false"),
]);
