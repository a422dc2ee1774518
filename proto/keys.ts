/** The clients' keys in the log and in snapshots: wire <-> core types. */
import type { KeyAction, KeyCommand, KeyRecord } from "../consensus/ledger/keys.ts";
import type { leasehold } from "./generated/leasehold.js";
import { enumeration, finite, name } from "./wire.ts";

const keyAction = enumeration<KeyAction>("key action", { add: 1, renew: 2, revoke: 3, "revoke-older": 4 });

export const keyCommandToWire = (command: KeyCommand): leasehold.v1.LedgerKeyChange.$Properties => ({
  action: keyAction.toWire(command.action),
  name: name(command.name, "a key's name"),
  serial: command.serial,
  may: [...command.may],
  by: command.by,
});

export const keyCommandFromWire = (wire: leasehold.v1.LedgerKeyChange): KeyCommand => ({
  type: "key",
  action: keyAction.fromWire(wire.action),
  name: name(wire.name, "a key's name"),
  serial: wire.serial,
  may: [...wire.may],
  by: wire.by,
});

/** Both directions have the same fields. */
export const copyKeyRecord = (key: KeyRecord) => ({
  name: name(key.name, "a key's name"),
  may: [...key.may],
  serials: [...key.serials],
  onlyThese: key.onlyThese,
  by: key.by,
  at: finite(key.at, "a key's date"),
});
