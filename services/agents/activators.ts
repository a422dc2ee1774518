/**
 * Finds the sockets, timers and other activators of a unit. The reservation blocks them (R15), which the
 * operator should know.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { systemctl } from "./systemctl.ts";
import { type UnitState, unitStates } from "./unit.ts";

/** The folders of D-Bus activation files. */
const BUS_FOLDERS = ["/etc", "/run", "/usr/local/share", "/usr/share", "/lib"].map((folder) =>
  join(folder, "dbus-1/system-services"),
);
const WHEN: Readonly<Record<string, string>> = {
  socket: "whenever a client connects",
  timer: "on its schedule",
  path: "when a file changes",
};

/** One sentence per activator. If Leasehold runs the unit (`ours`), only enabled triggers are reported. */
export async function activatorsOf(unit: string, state: UnitState, ours: boolean): Promise<string[]> {
  const refused = `${unit}, which is refused without a lease`;
  const triggers = await statesOf(state.triggers);
  return [
    ...triggers
      .filter(({ enabled, active }) => enabled || (active && !ours))
      .map(({ name }) => {
        const when = WHEN[name.split(".").at(-1) ?? ""] ?? "by itself";
        return `${name} starts ${refused}, ${when}; run: systemctl disable --now ${name}`;
      }),
    ...atBoot(unit, state, refused),
    ...busNamesOf(state.names).map((name) => `D-Bus starts ${refused}, when a client asks for ${name}`),
  ];
}

function atBoot(unit: string, { file, wantedBy }: UnitState, refused: string): string[] {
  if (!wantedBy.some((name) => name.endsWith(".target"))) return [];
  const remedy = file === "generated" ? `; run: systemctl disable ${unit}` : "";
  return [`systemd starts ${refused}, at boot${remedy}`];
}

interface Trigger {
  readonly name: string;
  readonly enabled: boolean;
  readonly active: boolean;
  readonly failed: boolean;
}

async function statesOf(triggers: readonly string[]): Promise<Trigger[]> {
  if (triggers.length === 0) return [];
  return [...(await unitStates(triggers))].map(([name, { file, active }]) => ({
    name,
    enabled: file === "enabled" || file === "enabled-runtime",
    active: active === "active",
    failed: active === "failed",
  }));
}

/** Restarts failed triggers before a start. A socket fails after too many refused activations. */
export async function reopen(triggers: readonly string[]): Promise<void> {
  const closed = (await statesOf(triggers)).filter(({ failed }) => failed).map(({ name }) => name);
  if (closed.length > 0) await systemctl(["start", "--", ...closed]);
}

/** Stops the triggers that came up only with the unit, so that no client waits at an unserved socket. */
export async function close(triggers: readonly string[]): Promise<void> {
  const open = (await statesOf(triggers)).filter(({ enabled, active }) => active && !enabled);
  if (open.length > 0) await systemctl(["stop", "--", ...open.map(({ name }) => name)]);
}

/** The D-Bus names that activate one of these units. */
function busNamesOf(units: readonly string[]): string[] {
  const found = new Set<string>();
  for (const folder of BUS_FOLDERS) {
    for (const file of filesIn(folder)) {
      const text = textOf(join(folder, file));
      const value = (key: string): string => new RegExp(`^${key}=(.*)$`, "m").exec(text)?.[1]?.trim() ?? "";
      if (units.includes(value("SystemdService"))) found.add(value("Name"));
    }
  }
  return [...found];
}

function filesIn(folder: string): string[] {
  try {
    return readdirSync(folder).filter((name) => name.endsWith(".service"));
  } catch {
    return []; // D-Bus has none there
  }
}

function textOf(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return ""; // D-Bus cannot start a unit by it either
  }
}
