/** Asks the APIs of other nodes. This runs in the API thread. */
import { CLUSTER } from "../../api/methods.ts";
import { type Credentials, Wire } from "../../client/wire.ts";
import type { Millis } from "../../consensus/core/types.ts";
import { LeaseholdError } from "../../errors.ts";
import type { AskGroups } from "../status/holders.ts";
import { packParts } from "../status/packed.ts";

/** Short, because an operator is waiting for the rest of the status. */
const TIMEOUT_MS: Millis = 500;
/** A connection is closed after this time without use. */
const IDLE_MS: Millis = 15_000;

/**
 * Takes the first message of `watchStatus`. A plain `status` would make the other node ask in turn, and two
 * holders would ask each other for ever.
 */
export function askOverApi(credentials: Credentials): { readonly ask: AskGroups; close(): void } {
  const wires = new Map<string, { readonly wire: Wire; timer: NodeJS.Timeout }>();
  const leave = (target: string): void => {
    wires.get(target)?.wire.close();
    wires.delete(target);
  };
  const wireTo = (target: string): Wire => {
    const known = wires.get(target);
    if (known !== undefined) clearTimeout(known.timer);
    const wire = known?.wire ?? new Wire(target, credentials);
    wires.set(target, { wire, timer: setTimeout(() => leave(target), IDLE_MS).unref() });
    return wire;
  };
  return {
    ask: (target) =>
      new Promise((resolve, reject) => {
        const call = wireTo(target).converse(
          CLUSTER.watchStatus,
          ({ groups }) => {
            resolve(packParts(groups));
            call.cancel();
          },
          (error) => reject(error ?? new LeaseholdError("unavailable", `${target} said nothing`)),
          { timeoutMs: TIMEOUT_MS },
        );
        call.send({});
        call.end();
      }),
    close: () => {
      for (const [target, { timer }] of wires) {
        clearTimeout(timer);
        leave(target);
      }
    },
  };
}
