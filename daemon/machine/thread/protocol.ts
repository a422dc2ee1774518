/** What crosses between the engine and the machine thread. All of it is plain data. */

import type { GroupSpec } from "../../../consensus/ledger/types.ts";
import type { MacTakeover, Neighbour, NetworkInterface } from "../../../network/port.ts";
import type { PollingReport } from "../../../network/standby/types.ts";
import type { activatorsOf } from "../../../services/agents/activators.ts";
import type { unitStates } from "../../../services/agents/unit.ts";
import type { Runner } from "../../../services/runner.ts";
import type { HolderEvent } from "../../../services/types.ts";
import type { PolledInterfaces } from "../../interfaces/threadside.ts";
import type { ThreadAction } from "../actions.ts";

export interface MachineSettings {
  readonly node: string;
  readonly runtime: string;
  readonly data?: string;
  readonly secrets?: string;
  readonly diskNotes?: readonly string[];
  readonly bootId: string;
  readonly cards: readonly NetworkInterface[];
  readonly macTakeover?: readonly MacTakeover[];
  readonly urgent: boolean;
}

/** What the engine may ask besides the holder's actions. A call begins after all earlier address work. */
export interface MachineCalls
  extends Pick<
    Runner,
    | "running"
    | "reserve"
    | "reserveDisks"
    | "seekDisks"
    | "units"
    | "foreignUnits"
    | "wrappedUnits"
    | "keepStartedUnits"
    | "keptUnits"
    | "startedStrays"
    | "outsiders"
    | "probe"
    | "survey"
    | "retune"
  > {
  readonly poll: PolledInterfaces["poll"];
  readonly unitStates: typeof unitStates;
  readonly activatorsOf: typeof activatorsOf;
  checkStartsOf(groups: readonly GroupSpec[]): void;
  startedUnits(): [string, string[]][];
  unleasedAmong(units: readonly string[]): Promise<string[]>;
  orderPort(): number;
  reorder(iface: string, ip: string): void | Promise<void>;
  prepare(ip: string): void;
  ownersOf(ips: readonly string[], neighbours: readonly Neighbour[]): Promise<ReadonlyMap<string, string>>;
}

export type ToMachine =
  | { readonly type: "open"; readonly settings: MachineSettings; readonly signals: SharedArrayBuffer }
  | { readonly type: "actions"; readonly actions: readonly ThreadAction[] }
  | {
      readonly type: "call";
      readonly id: number;
      readonly name: keyof MachineCalls;
      readonly args: readonly unknown[];
    }
  | { readonly type: "close" };

export type FromMachine =
  | { readonly type: "loaded" }
  | { readonly type: "events"; readonly events: readonly HolderEvent[] }
  | { readonly type: "polled"; readonly report: PollingReport }
  | { readonly type: "returned"; readonly id: number; readonly value: unknown }
  | { readonly type: "threw"; readonly id: number; readonly message: string }
  | {
      readonly type: "log";
      readonly level: "info" | "warn";
      readonly fields: Readonly<Record<string, string>>;
      readonly text: string;
    }
  /** The thread runs no further code. */
  | { readonly type: "closed" };
