/** Finds the tasks that a unit's failed start has left to systemd. One of them may still mount a disk (X12). */
import { systemctl } from "./systemctl.ts";
import { paragraphsOf, property } from "./unitstate.ts";

const columnsOf = (output: string): string[][] => output.split("\n").map((line) => line.trim().split(/\s+/));

/** The services that systemd is starting, or is about to. */
export const startingServices = async (): Promise<string[]> =>
  columnsOf(await systemctl(["list-jobs", "--no-legend", "--full"])).flatMap(([, unit = "", type]) =>
    type === "start" && unit.endsWith(".service") ? unit : [],
  );

/** An enabled task, such as the wait for the network, is the machine's. */
export async function tasksLeftBy(unit: string): Promise<string[]> {
  const starting = (await startingServices()).filter((each) => each !== unit);
  if (starting.length === 0) return [];
  const needed = columnsOf(await systemctl(["list-dependencies", "--all", "--plain", "--full", "--", unit]));
  const left = starting.filter((each) => needed.some((columns) => columns.includes(each)));
  if (left.length === 0) return [];
  const shown = await systemctl(["show", "--property=Type,WantedBy", "--", ...left]);
  return [...paragraphsOf(left, shown)].flatMap(([each, text]) =>
    property("Type", text) === "oneshot" && !OF_BOOT.test(property("WantedBy", text)) ? each : [],
  );
}

const OF_BOOT = /(^| )(sysinit|basic|network-online|multi-user)\.target( |$)/;
