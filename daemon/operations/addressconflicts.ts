/**
 * Finds new addresses in a document that another machine already has. No node takes such an address (G10), so
 * its group would stop and start nowhere.
 */
import { exclusiveTo, isMac } from "../../consensus/ledger/addressoptions.ts";
import { eachGroup, type Steps } from "../../consensus/ledger/steps.ts";
import { sameAddressKey } from "../../consensus/ledger/subnet.ts";
import {
  addressesOf,
  type ClusterDocument,
  type GroupName,
  type Ledger,
} from "../../consensus/ledger/types.ts";

/** The MAC address that answers for each of these addresses; those for which none does are left out. */
export type AskOwners = (ips: readonly string[]) => Promise<ReadonlyMap<string, string>>;

export interface NewAddress {
  readonly group: GroupName;
  /** An IP address, or a MAC address that a person chose. */
  readonly ip: string;
  /** Its group runs now, and would go down. */
  readonly runs: boolean;
}

/**
 * The addresses that belong neither to the document in force nor to a grant that may be in use. The holder of
 * such a grant may answer for addresses of an earlier revision. Running groups come first.
 */
export function* newAddresses(
  { document: current, leases }: Ledger,
  document: ClusterDocument,
): Steps<NewAddress[]> {
  const ours = new Set<string>();
  yield* eachGroup(current?.groups ?? [], (group) => {
    const lease = leases.get(group.name);
    const used = lease === undefined || lease.state === "vacant" ? [] : lease.mayAnswer;
    for (const ip of exclusiveTo(group).concat(used)) ours.add(sameAddressKey(ip));
  });
  const running: NewAddress[] = [];
  const others: NewAddress[] = [];
  yield* eachGroup(document.groups, (group) => {
    const runs = leases.get(group.name)?.state === "held";
    for (const { ip: own, options: { mac } = {} } of addressesOf(group)) {
      for (const ip of mac?.origin === "given" || mac?.origin === "insisted" ? [own, mac.address] : [own])
        if (!ours.has(sameAddressKey(ip))) (runs ? running : others).push({ group: group.name, ip, runs });
    }
  });
  return running.concat(others);
}

/** A conflict is a problem if the group runs. An operator can stop the group first, and is only warned. */
export function describeConflicts(
  added: readonly NewAddress[],
  owners: ReadonlyMap<string, string>,
): { readonly problems: readonly string[]; readonly warnings: readonly string[] } {
  const problems: string[] = [];
  const warnings: string[] = [];
  for (const { group, ip, runs } of added) {
    const mac = owners.get(ip);
    if (mac === undefined) continue;
    const who = `another machine has ${ip} already (MAC address ${mac})`;
    if (isMac(ip))
      problems.push(
        `group ${group}: ${mac} has the MAC address ${ip} already. Write \`mac: own\`, or choose another. ` +
          "To float the MAC address of a node's interface, name it under macTakeover in that node's file first",
      );
    else if (runs)
      problems.push(
        `${group} runs and would go down: ${who}. Give ${group} another address, ` +
          `or take ${ip} from that machine, then apply again. To apply it all the same, ` +
          `run \`leasehold stop ${group}\` first`,
      );
    else warnings.push(`group ${group}: ${who}; ${group} cannot start before that machine gives it up`);
  }
  return { problems, warnings };
}
