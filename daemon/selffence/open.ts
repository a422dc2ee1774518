/** Connects the watchdog and self-fencing to the real machine and the event loop. */
import { join } from "node:path";
import type { Replica } from "../../consensus/replica.ts";
import { bootNow, wallClock } from "../../network/kernel/clock.ts";
import type { Holder } from "../../services/holder.ts";
import type { StartDeps } from "../start/open.ts";
import { resetHardware } from "./hardware.ts";
import { admitReset } from "./resets.ts";
import { SelfFence } from "./selffence.ts";

export function openSelfFence(
  { file, loop, note, inherited }: StartDeps,
  replica: Replica,
  holder: Holder,
): SelfFence {
  const selfFence = new SelfFence({
    replica,
    hardware: resetHardware,
    inherited: inherited?.watchdog ?? null,
    now: bootNow,
    note,
    // A lost proposal is repeated at the next tick.
    propose: (commands) => loop.propose(commands, () => {}),
    groups: () => holder.localGroups.values(),
    admit: (why) => admitReset(join(file.data, "resets.log"), why, wallClock()),
  });
  loop.onChange(() => selfFence.follow());
  return selfFence;
}
