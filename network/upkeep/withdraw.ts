/** What a daemon's exit removes after the addresses themselves (G7). */
import { tolerating } from "../kernel/routefields.ts";
import { openRoute } from "../kernel/rtnetlink.ts";
import { MacLinks } from "../mac/links.ts";
import { uninstallAll } from "./routing.ts";

/** Removes the MAC addresses (E3) and routes of addresses that are gone. Throws KernelError. */
export function withdrawUpkeep(ips: Iterable<string>): void {
  const socket = openRoute();
  try {
    const links = new MacLinks(socket, [], () => {});
    for (const ip of ips) tolerating(["ENODEV"], () => links.removed(ip, () => false));
    uninstallAll(socket);
    links.close();
  } finally {
    socket.close();
  }
}

/** Deletes the macvlans that were released just before the daemon ended. Throws KernelError. */
export function deleteRetiredLinks(): void {
  const socket = openRoute();
  try {
    new MacLinks(socket, [], () => {}).close();
  } finally {
    socket.close();
  }
}
