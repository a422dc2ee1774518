/** A machine's watchdog device, kept by the daemon's own code. */
import type { Replica } from "../../../consensus/replica.ts";
import { OwnWatchdog } from "../../../daemon/selffence/ownwatchdog.ts";
import type { Daemon } from "../daemon.ts";
import type { SimulatedNode, World } from "../world.ts";

const TICK_MS = 100;

export function fitWatchdog(world: World, node: SimulatedNode, tell: (text: string) => void): void {
  const { timeline, judge, random } = world;
  const { machine, name } = node;
  let running: {
    readonly boot: number;
    readonly timeout: number;
    readonly by: Daemon;
    fedAt: number;
  } | null = null;
  let kept: { readonly daemon: Daemon; readonly watchdog: OwnWatchdog } | null = null;
  const feed = (): void => {
    if (running !== null) running.fedAt = timeline.now;
  };
  const keep = (daemon: Daemon): OwnWatchdog =>
    new OwnWatchdog({
      replica: daemon.replica as Replica,
      now: daemon.now,
      note: (_level, text) => tell(`${name}: ${text}`),
      propose: (commands) => daemon.propose(commands, () => {}),
      hardware: {
        arm({ timeout }) {
          running = { boot: machine.boot, timeout, by: daemon, fedAt: timeline.now };
          return {
            feed,
            release: feed,
            disarm() {
              if (daemon.replica.ledger.watchdogs.get(daemon.replica.session.node)?.armed)
                judge.broken("F6", `${name} disarms a watchdog that is on record`);
              running = null;
            },
          };
        },
      },
    });
  const tick = (): void => {
    const { daemon } = node;
    if (!machine.powered || running?.boot !== machine.boot) running = null;
    if (running !== null && timeline.now - running.fedAt >= running.timeout) {
      tell(`the watchdog of ${name} resets it`);
      node.powerCut();
      timeline.after(random.between(100, 1000), node.start);
    } else if (daemon !== (kept?.daemon ?? null)) {
      // The kernel feeds the device when the process that has it open ends.
      if (running?.by === kept?.daemon) feed();
      kept = daemon && { daemon, watchdog: keep(daemon) };
    } else kept?.daemon.loop.arrive((watchdog) => watchdog.tick(), kept.watchdog);
    timeline.after(TICK_MS, tick);
  };
  tick();
}
