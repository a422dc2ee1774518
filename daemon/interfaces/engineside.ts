/** Sends the machine thread its orders for the polling, and passes its reports to the holder and the status. */
import type { Millis } from "../../consensus/core/types.ts";
import { messageOf } from "../../errors.ts";
import type { Keyring } from "../../identity/keyring.ts";
import type { NetworkChange } from "../../network/port.ts";
import type { PollingOrders, PollingReport } from "../../network/standby/types.ts";
import type { MachineThread } from "../machine/thread/handle.ts";
import { Orders, type OrdersDeps } from "./orders.ts";

export interface PollingLinkDeps extends Omit<OrdersDeps, "isFaulty"> {
  readonly thread: Pick<MachineThread, "call" | "onRestart" | "onPolled">;
  readonly keyring: Keyring;
  /** Calls back after each heartbeat that comes in, so an idle node needs no timer. Returns how to stop. */
  readonly onHeartbeat: (listener: () => void) => () => void;
  readonly now: () => Millis;
  readonly toHolder: (change: NetworkChange) => void;
  readonly toStatus: (report: PollingReport) => void;
  readonly warn: (text: string) => void;
}

const NOTHING: PollingOrders = { downAfter: 0, hosts: [], suspects: [], unheard: [] };

/** Returns a function that stops it. */
export function directPolling(deps: PollingLinkDeps): () => void {
  const { thread, keyring, now } = deps;
  let links: PollingReport["links"] = [];
  const isFaulty = (name: string): boolean => links.some(({ card, up }) => card === name && !up);
  const orders = new Orders({ ...deps, isFaulty });
  let sent = "null";
  let nextLook = 0;
  /** Notices when all heartbeats stop. It runs only while something is polled. */
  let timer: NodeJS.Timeout | undefined;
  const look = (always: boolean): void => {
    const at = now();
    if (!always && at < nextLook) return;
    const { cluster, timing } = deps.document();
    nextLook = at + timing.heartbeat / 4;
    const current = orders.current(at);
    const text = JSON.stringify(current);
    if (text === sent && (!always || current === null)) return;
    sent = text;
    clearInterval(timer);
    if (current === null) deps.toStatus({ links: [], unanswered: [] });
    else timer = setInterval(() => look(false), current.downAfter / 2).unref();
    thread
      .call("poll", current ?? NOTHING, cluster, keyring.keys)
      .catch((error: unknown) => deps.warn(`the interfaces cannot be polled: ${messageOf(error)}`));
  };
  thread.onPolled((report) => {
    links = report.links;
    deps.toStatus(report);
    for (const link of links) deps.toHolder({ type: "link", ...link });
  });
  thread.onRestart(() => look(true));
  const stops = [keyring.onChange(() => look(true)), deps.onHeartbeat(() => look(false))];
  look(true);
  return () => {
    clearInterval(timer);
    for (const stop of stops) stop();
  };
}
