/**
 * Groups that share an address move together. They become one group with one lease, so every address still
 * belongs to exactly one lease (P1), and no failure can leave them on different nodes.
 */
import { isDeepStrictEqual } from "node:util";
import { addressesOf, type GroupSpec, type MemberSpec } from "../consensus/ledger/types.ts";
import { type FieldLocation, type FieldReader, NAME, type UniqueValues } from "./fieldreader.ts";

export const MEMBERS_MAX = 64;

/** Collects the floating addresses of a document, and then joins the groups that name the same one. */
export class SharedAddresses {
  readonly #reading: FieldReader;
  readonly #claims: UniqueValues;
  /** The group that named each address last. */
  readonly #owners = new Map<string, string>();
  /** Where each group first names an address of an earlier one. */
  readonly #repeats = new Map<string, { readonly ip: string; readonly at: FieldLocation }>();

  constructor(reading: FieldReader, claims: UniqueValues) {
    this.#reading = reading;
    this.#claims = claims;
  }

  /** Complains if anything but another group has the address. Returns whether another group has it. */
  take(ip: string, owner: string, at: FieldLocation): boolean {
    const last = this.#owners.get(ip) ?? owner;
    this.#owners.set(ip, owner);
    if (last === owner) this.#claims.take("address", ip, owner, at);
    else if (!this.#repeats.has(owner)) this.#repeats.set(owner, { ip, at });
    return last !== owner;
  }

  /** A joined group has the name and the place of its first part. */
  join(groups: readonly GroupSpec[]): GroupSpec[] {
    let joined: GroupSpec[] = [];
    for (const group of groups) {
      const owner = `group ${group.name}`;
      const repeat = this.#repeats.get(owner);
      if (repeat === undefined) {
        joined.push(group);
        continue;
      }
      // A group that is nothing but another group's address is a typing mistake.
      if (group.members.length === 1) this.#claims.take("address", repeat.ip, owner, repeat.at);
      const ips = new Set(addressesOf(group).map(({ ip }) => ip));
      const earlier = joined.filter((each) => addressesOf(each).some(({ ip }) => ips.has(ip)));
      const whole = [...earlier, group].reduce((first, next) =>
        joinTwo(first, next, (text) =>
          this.#reading.complain(
            repeat.at,
            `${first.name} and ${next.name} share an address and move together, but ${text}`,
          ),
        ),
      );
      joined = joined.flatMap((each) =>
        each === earlier[0] ? [whole] : earlier.includes(each) ? [] : [each],
      );
    }
    return joined;
  }
}

type Complain = (text: string) => void;

const isUnset = (value: unknown): boolean => value == null || (Array.isArray(value) && value.length === 0);

function joinTwo(first: GroupSpec, next: GroupSpec, complain: Complain): GroupSpec {
  const { name, members: _, needs = [], includes = [], ...settings } = next;
  const given = Object.entries(settings).filter(([, value]) => !isUnset(value));
  for (const [field, value] of given) {
    const other = first[field as keyof GroupSpec];
    if (!isUnset(other) && !isDeepStrictEqual(other, value))
      complain(`differ in ${field === "accepts" ? "proofs" : field}; expected the same in both`);
  }
  const subnets = new Map([...(first.needs ?? []), ...needs].map((subnet) => [subnet.ip, subnet]));
  return {
    ...first,
    ...Object.fromEntries(given),
    members: joinMembers(first, next, complain),
    includes: [...(first.includes ?? []), name, ...includes],
    ...(subnets.size === 0 ? {} : { needs: [...subnets.values()] }),
  };
}

/** Keeps the order of both groups: a member that starts before a shared address still does. */
function joinMembers(first: GroupSpec, next: GroupSpec, complain: Complain): MemberSpec[] {
  const members = [...first.members];
  const waiting: MemberSpec[] = [];
  let after = -1;
  for (const member of next.members) {
    const at = members.findIndex(
      (each) => each.type === "address" && member.type === "address" && each.ip === member.ip,
    );
    if (at < 0) {
      const name = `${next.name}-${member.name}`;
      if (!NAME.test(name) || members.some((each) => each.name === name))
        complain(`the member name ${name} is too long or taken; give ${member.name} another name`);
      waiting.push({ ...member, name });
      continue;
    }
    if (!isDeepStrictEqual({ ...members[at], name: member.name }, member))
      complain("describe it differently; expected the same prefix length, options and check in both");
    if (at < after) complain("list their shared addresses in different orders; expected one order");
    after = at + waiting.length;
    members.splice(at, 0, ...waiting.splice(0));
  }
  members.push(...waiting);
  if (members.length > MEMBERS_MAX)
    complain(`have ${members.length} members; expected at most ${MEMBERS_MAX} in all`);
  return members;
}
