/** Finds the tasks that a member's start has left to systemd. One of them may still mount a disk (X12). */
import { startsAtBoot } from "./delegation/askedunits.ts";
import { systemctl } from "./systemctl.ts";
import { paragraphsOf, property } from "./unitstate.ts";

const columnsOf = (output: string): string[][] => output.split("\n").map((line) => line.trim().split(/\s+/));

/** The services that systemd is starting, or is about to. */
export const startingServices = async (): Promise<string[]> =>
  columnsOf(await systemctl(["list-jobs", "--no-legend", "--full"])).flatMap(([, unit = "", type]) =>
    type === "start" && unit.endsWith(".service") ? unit : [],
  );

/** Those that these units are or need. One that the boot starts, such as the wait for the network, is the machine's. */
export async function tasksLeftBy(units: readonly string[]): Promise<string[]> {
  const starting = await startingServices();
  if (starting.length === 0) return [];
  const tree = await systemctl(["list-dependencies", "--all", "--plain", "--full", "--", ...units]);
  const needed = columnsOf(tree).flat();
  const left = starting.filter((each) => needed.includes(each));
  if (left.length === 0) return [];
  const shown = await systemctl(["show", "--property=Type,WantedBy", "--", ...left]);
  return [...paragraphsOf(left, shown)].flatMap(([each, text]) => {
    const wantedBy = property("WantedBy", text).split(" ");
    return property("Type", text) === "oneshot" && !startsAtBoot({ wantedBy }) ? each : [];
  });
}
