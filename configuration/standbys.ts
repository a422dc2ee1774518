/** Reads the node file's fields for standby interfaces and their polling. */
import { type Cidr, type NetworkInterface, subnetsOn } from "../network/port.ts";
import { formatAddress, inSubnet, parseAddress, parseCidr, unusable } from "./addresses.ts";
import { type FieldLocation, type FieldReader, type Fields, isGiven } from "./fieldreader.ts";
import { readFailback } from "./groups.ts";

export const INTERFACE_NAME = /^[^\s/]{1,15}$/;
export const POLLING_FIELDS = ["standby", "failback", "downAfter", "onStandby"] as const;
export const BACK_AFTER_MS = 30_000;
export const DOWN_AFTER_MS_MIN = 80;

const written = ({ value }: FieldLocation, key: string): unknown =>
  value instanceof Map ? value.get(key) : undefined;

/** The names of the primaries that the entry's interface stands by for. */
export const servedBy = (entry: FieldLocation, all: readonly FieldLocation[]): string[] =>
  all
    .filter(
      (other) => other !== entry && written(other, "standby") === (written(entry, "name") ?? Number.NaN),
    )
    .map((other) => String(written(other, "name")));

export const claimsStandby = (entry: FieldLocation): boolean => written(entry, "role") === "standby";

/** The fields of a primary. `own`: the addresses of the standbys that have an entry. */
export function readPolling(
  reading: FieldReader,
  fields: Fields,
  card: NetworkInterface,
  own: ReadonlyMap<string, readonly Cidr[]>,
): Pick<NetworkInterface, "standby" | "downAfter"> {
  const { stationary } = card;
  const [at, back, down] = [fields("standby"), fields("failback"), fields("downAfter")];
  const downAfter = isGiven(down) ? reading.duration(down, DOWN_AFTER_MS_MIN, 0) : null;
  const timed = downAfter === null ? {} : { downAfter };
  if (!isGiven(at)) {
    for (const field of [back, fields("onStandby")].filter(isGiven))
      reading.complain(field, "has no meaning without a standby; expected standby: NAME beside it");
    return timed;
  }
  const name = reading.text(at, "the name of one interface, such as eth2", (text) =>
    INTERFACE_NAME.test(text),
  );
  if (name === null) return timed;
  if (name === fields("name").value)
    reading.complain(at, `${name} cannot stand by for itself; expected another interface`);
  if (stationary.ip.startsWith("fe80:"))
    reading.complain(
      at,
      `the link-local address ${stationary.ip} does not identify the net of a standby; expected another address first`,
    );
  const backAfter = isGiven(back) ? (readFailback(reading, back)?.after ?? null) : BACK_AFTER_MS;
  const takes = readOnStandby(reading, fields("onStandby"), card);
  const standby = { name, addresses: own.get(name) ?? [], backAfter, ...(takes.length > 0 && { takes }) };
  return { ...timed, standby };
}

/** An address may have its prefix length, as in the document. */
function readOnStandby(reading: FieldReader, at: FieldLocation, card: NetworkInterface): string[] {
  const items = isGiven(at) ? reading.items(at, "a list of floating addresses", 0, 64) : null;
  return (items ?? []).flatMap((item) => {
    const text = String(item.value);
    const address = parseAddress(parseCidr(text)?.ip ?? text);
    if (address !== null) {
      const ip = formatAddress(address);
      const subnet = subnetsOn(card).find((each) => inSubnet(ip, each));
      const floats = card.addresses.every((own) => own.ip !== ip);
      if (subnet !== undefined && floats && unusable(address, subnet.prefix) === null) return [ip];
    }
    return reading.wrong(item, `a floating address in a subnet of ${card.name}`) ?? [];
  });
}

/** Reports what a standby's own entry must not say. */
export function checkStandbyEntry(reading: FieldReader, fields: Fields, served: readonly string[]): void {
  const name = String(fields("name").value);
  const because = `${name} is the standby of ${served.join(" and ")}`;
  if (served.length === 0) {
    reading.complain(
      fields("role"),
      `${name} stands by for no interface; expected standby: ${name} on a primary`,
    );
    return;
  }
  if (isGiven(fields("role")) && fields("role").value !== "standby")
    reading.complain(fields("role"), `${because}; expected the role standby, or none`);
  for (const field of [...POLLING_FIELDS, "carries"]) {
    if (isGiven(fields(field)))
      reading.complain(fields(field), `${because}; expected ${field} only on a primary`);
  }
}

/** Several interfaces may have one link-local address, but not in one team: its place records a switch (L3). */
export function checkLinkLocal(
  reading: FieldReader,
  at: FieldLocation,
  primaries: readonly NetworkInterface[],
): void {
  for (const [i, { addresses, standby }] of primaries.entries()) {
    if (standby === undefined) continue;
    const team = [standby, ...primaries.slice(0, i).filter((other) => other.standby?.name === standby.name)];
    for (const { ip } of team.flatMap((other) => other.addresses)) {
      if (ip.startsWith("fe80:") && addresses.some((own) => own.ip === ip))
        reading.complain(
          at,
          `${standby.name} could get ${ip} twice; expected different link-local addresses`,
        );
    }
  }
}
