/**
 * The steps of a rotation of the heartbeat key: accept the new key, sign with it, forget the old one. Nodes
 * that are one step apart accept each other's heartbeats (K1).
 */
import { open, realpath, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import type { HeartbeatKey } from "../consensus/transport/packet.ts";
import { formatHeartbeatKeys, parseHeartbeatKeys } from "./identity.ts";

export interface KeyState {
  /** Counts the steps of all rotations; 0 for a file that none has written. */
  readonly step: number;
  /** The first signs. */
  readonly keys: readonly HeartbeatKey[];
  /** The nodes that were removed before these keys were made. They never get them (K3). */
  readonly without: readonly string[];
}

const PHASES = ["settled", "accepting", "signing"] as const;
export const phaseOf = ({ step }: KeyState) => PHASES[step % PHASES.length]!;

/** `fresh` is used only if this step begins a rotation. */
export function nextKeyState(state: KeyState, fresh: HeartbeatKey, removed: Iterable<string>): KeyState {
  const signing = state.keys.slice(0, 1);
  const keys = { settled: [...signing, fresh], accepting: state.keys.toReversed(), signing }[phaseOf(state)];
  return { step: state.step + 1, keys, without: [...new Set([...state.without, ...removed])] };
}

/** Identifies a state without its secrets. The greatest wins, so two rotations at once end with one key (K2). */
export function versionOf({ step, keys }: KeyState): string {
  return [step, ...(step === 0 ? [] : keys.map(({ id }) => id))]
    .map((n) => n.toString(16).padStart(8, "0"))
    .join("-");
}

/** The text of `heartbeat.key`. The step is a comment, which earlier releases skip. */
export const formatKeyState = ({ step, keys, without }: KeyState): string =>
  `${formatHeartbeatKeys(keys)}# rotation step ${step}${without.length === 0 ? "" : ` without ${without.join(",")}`}\n`;

/** Throws `certificate`, which names `origin` and never the content. */
export function parseKeyState(text: string, origin: string): KeyState {
  const [, step = "0", without] = /^# rotation step (\d{1,9})(?: without (\S+))?\s*$/m.exec(text) ?? [];
  return { step: Number(step), keys: parseHeartbeatKeys(text, origin), without: without?.split(",") ?? [] };
}

/** Replaces the file durably. After a crash it has the old state or the new one. */
export async function saveKeyState(path: string, state: KeyState): Promise<void> {
  const target = await realpath(path);
  const next = `${target}.new`;
  await rm(next, { force: true });
  const file = await open(next, "wx", 0o600);
  try {
    await file.writeFile(formatKeyState(state));
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(next, target);
  const folder = await open(dirname(target), "r");
  await folder.sync().finally(() => folder.close());
}
