/** Brings the permanent elements of the gate's tables up to date. */
import { setTimeout as sleep } from "node:timers/promises";
import { type Contents, contentsOf, MANAGED } from "./gatetable.ts";
import { perform } from "./guardselftest.ts";
import type { NetlinkSocket } from "./kernel/netlink.ts";
import type { Change, Table } from "./kernel/nfnetlink.ts";
import { changeElements, readElements, type TableSpec } from "./kernel/nftables.ts";

/** More addresses than this take several turns of the event loop (M7). */
export const ADDRESSES_PER_TURN = 1000;

/** The changes that give the set its contents. Throws KernelError. */
export function changesOf(socket: NetlinkSocket, table: Table, set: string, contents: Contents): Change[] {
  const found = readElements(socket, table, set).keys;
  const wanted = contents[set] ?? new Set();
  const lacking = (keys: ReadonlySet<string>, from: ReadonlySet<string>): string[] =>
    [...keys].filter((key) => !from.has(key));
  return [
    ...changeElements("delete", table, set, lacking(found, wanted)),
    ...changeElements("add", table, set, lacking(wanted, found)),
  ];
}

/**
 * Updates the managed IP addresses, a message in each turn. `goOn` is called after each pause, and may throw.
 * Rejects with KernelError.
 */
export async function updateInTurns(
  socket: NetlinkSocket,
  specs: readonly TableSpec[],
  addresses: readonly string[],
  goOn: () => void,
): Promise<void> {
  const pause = (): Promise<void> => sleep(1).then(goOn);
  await pause();
  const contents = contentsOf(addresses, []);
  for (const { table, sets } of specs) {
    for (const { name } of sets.filter((set) => set.name === MANAGED[4] || set.name === MANAGED[6])) {
      await pause();
      for (const change of changesOf(socket, table, name, contents)) {
        await pause();
        perform(socket, [change], "changing the guarded addresses");
      }
    }
  }
}
