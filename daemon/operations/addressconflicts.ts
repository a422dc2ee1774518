/**
 * Finds new addresses in a document that another machine already has. No node takes such an address (G10), so
 * its group would stop and start nowhere.
 */
import { exclusiveTo, isMac } from "../../consensus/ledger/addressoptions.ts";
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
export function newAddresses({ document: current, leases }: Ledger, document: ClusterDocument): NewAddress[] {
  const ours = new Set((current?.groups ?? []).flatMap(exclusiveTo).map(sameAddressKey));
  for (const { state, mayAnswer } of leases.values())
    if (state !== "vacant") for (const ip of mayAnswer) ours.add(sameAddressKey(ip));
  const found = document.groups.flatMap((group) =>
    addressesOf(group)
      .flatMap(({ ip, options: { mac } = {} }) =>
        mac?.origin === "given" || mac?.origin === "insisted" ? [ip, mac.address] : ip,
      )
      .filter((ip) => !ours.has(sameAddressKey(ip)))
      .map((ip) => ({ group: group.name, ip, runs: leases.get(group.name)?.state === "held" })),
  );
  return [...found.filter(({ runs }) => runs), ...found.filter(({ runs }) => !runs)];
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
