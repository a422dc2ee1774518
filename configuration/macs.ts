/** MAC addresses in both files: `mac` of a floating address, and `macTakeover` of a node. */

import { createHash } from "node:crypto";
import { type FloatingMac, isMac, macFault } from "../consensus/ledger/addressoptions.ts";
import type { MacTakeover } from "../network/port.ts";
import { type FieldLocation, type FieldReader, isGiven, UniqueValues } from "./fieldreader.ts";

/** A locally administered unicast address. Clients cache it, so the derivation must never change. */
export function derivedMac(...names: readonly string[]): string {
  const hash = createHash("sha256")
    .update(["leasehold", ...names].join("\0"))
    .digest("hex");
  return `02${hash.slice(0, 10).replace(/../g, ":$&")}`;
}

const A_MAC = "a MAC address such as 02:00:00:00:00:01";

/** Also accepts the dashes of Windows and the dots of Cisco. */
function canonicalMac(text: string): string {
  const lower = text.toLowerCase();
  if (!/^(\w{4}\.){2}\w{4}$/.test(lower)) return lower.replaceAll("-", ":");
  return lower.replaceAll(".", "").replace(/..(?!$)/g, "$&:");
}

function readUnicast(reading: FieldReader, at: FieldLocation, expected: string): string | null {
  const text = reading.text(at, expected, (written) => isMac(canonicalMac(written)));
  if (text === null) return null;
  const fault = macFault(canonicalMac(text));
  if (fault === null) return canonicalMac(text);
  reading.complain(at, `${text} ${fault}; expected ${A_MAC}, with an even first byte`);
  return null;
}

/** `own` is the derived address. `earlier` is the last one before this member in its group. */
export function readFloatingMac(
  reading: FieldReader,
  at: FieldLocation,
  own: string,
  earlier: string | undefined,
): FloatingMac | null {
  if (at.value === "own") return { address: own, origin: "own" };
  if (at.value === "same") {
    if (earlier !== undefined) return { address: earlier, origin: "same" };
    reading.complain(at, "same needs an earlier address of this group that has a mac");
    return null;
  }
  const fields = at.value instanceof Map ? reading.fields(at, "a map", ["address", "insist"]) : null;
  const address = readUnicast(reading, fields?.("address") ?? at, fields ? A_MAC : `own, same or ${A_MAC}`);
  const insists = fields !== null && reading.flag(fields("insist"), false);
  if (address === null) return null;
  if (insists) return { address, origin: "insisted" };
  if ((Number.parseInt(address.slice(0, 2), 16) & 2) !== 0) return { address, origin: "given" };
  reading.complain(
    at,
    `${address} belongs to a vendor, so another machine may have it; expected a locally administered ` +
      `address, such as one that begins with 02. If it is yours, write {address: "${address}", insist: true}`,
  );
  return null;
}

/** `used` names the interfaces under `cards`. Leaves out an entry after reporting its problem. */
export function readMacTakeover(
  reading: FieldReader,
  at: FieldLocation,
  node: string,
  used: readonly string[],
): MacTakeover[] {
  if (!isGiven(at)) return [];
  const claims = new UniqueValues(reading);
  const example = '{card: eth2, mac: "00:1b:21:3a:4b:5c"}';
  return (reading.items(at, `a list of maps such as ${example}`, 0, 32) ?? []).flatMap((item) => {
    const fields = reading.fields(item, `a map such as ${example}`, ["card", "mac"]);
    if (fields === null) return [];
    const card = reading.text(fields("card"), "an interface name such as eth2", (text) =>
      /^[^\s/]{1,15}$/.test(text),
    );
    const mac = readUnicast(reading, fields("mac"), A_MAC);
    if (card === null || mac === null) return [];
    claims.take("card", card, `the takeover of ${mac}`, fields("card"));
    claims.take("mac", mac, card, fields("mac"));
    return [{ card, mac, substitute: derivedMac("substitute", node, mac), dedicated: !used.includes(card) }];
  });
}
