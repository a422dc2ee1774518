/** Keeps the floating addresses that the node file lists under `onStandby` on the standby while that works. */

import { LeaseholdError } from "../../errors.ts";
import { familyOf } from "../kernel/ipv6.ts";
import { addUnroutedAddress, findLink } from "../kernel/linkcontrol.ts";
import type { NetlinkSocket } from "../kernel/netlink.ts";
import { tolerating } from "../kernel/routefields.ts";
import { enableFamily } from "../mac/settings.ts";
import type { Addresses, NetworkInterface, PlacedAddress, PolledLink, Standby } from "../port.ts";

export interface OnStandbyDeps {
  readonly cards?: readonly NetworkInterface[];
  readonly addresses: Pick<Addresses, "add" | "find" | "removePlaced">;
  /** Whether Leasehold has added this address. */
  readonly floats: (ip: string) => boolean;
  /** The interface that carries the address's subnet now. */
  readonly interfaceFor: (ip: string) => NetworkInterface | null;
  readonly note: (level: "info" | "warn", text: string) => void;
}

interface Listing {
  readonly primary: string;
  readonly standby: Standby;
  readonly ips: ReadonlySet<string>;
  /** `waiting`: the standby works, and addresses stay on the primary until the failback. */
  state: "failed" | "waiting" | "used";
  timer: NodeJS.Timeout | undefined;
}

/** Call its methods in the machine thread's order (L2). */
export class OnStandby {
  readonly #socket: NetlinkSocket;
  readonly #deps: OnStandbyDeps;
  readonly #onChange: () => void;
  readonly #listings: readonly Listing[];

  /** `onChange`: addresses belong on another interface now. */
  constructor(socket: NetlinkSocket, deps: OnStandbyDeps, onChange: () => void) {
    this.#socket = socket;
    this.#deps = deps;
    this.#onChange = onChange;
    this.#listings = (deps.cards ?? []).flatMap(({ name, standby }) =>
      standby?.takes === undefined
        ? []
        : {
            primary: name,
            standby,
            ips: new Set(standby.takes),
            state: "waiting" as const,
            timer: undefined,
          },
    );
    for (const listing of this.#listings) this.#useIfNothingMoves(listing);
  }

  lists(ip: string): boolean {
    return this.#listingOf(ip) !== undefined;
  }

  /** The standby, if the address belongs there now. */
  placeOf(ip: string): string | undefined {
    const listing = this.#listingOf(ip);
    return listing?.state === "used" ? listing.standby.name : undefined;
  }

  polled(links: readonly PolledLink[]): void {
    for (const listing of this.#listings) {
      const polled = links.find(({ card }) => card === listing.primary)?.polled;
      if (!polled) continue;
      if (polled.standbyFault !== "") this.#enter(listing, "failed");
      else if (polled.switched) this.#enter(listing, "used");
      else if (listing.state !== "used") {
        const { backAfter } = listing.standby;
        listing.state = "waiting";
        if (backAfter !== null)
          listing.timer ??= setTimeout(() => this.#enter(listing, "used"), backAfter).unref();
        this.#useIfNothingMoves(listing);
      }
    }
  }

  removed(ip: string): void {
    const listing = this.#listingOf(ip);
    if (listing?.state === "waiting") this.#useIfNothingMoves(listing);
  }

  /** Away from the stationary address it gets no subnet route, which would draw the node's own traffic. */
  add(card: string, ip: string, prefix: number): void {
    const isApart = this.lists(ip) && card !== this.#deps.interfaceFor(ip)?.name;
    const link = isApart ? findLink(this.#socket, card) : null;
    if (link === null) this.#deps.addresses.add(card, ip, prefix);
    else {
      enableFamily(card, familyOf(ip));
      tolerating(["EEXIST"], () => addUnroutedAddress(this.#socket, link, ip, prefix));
    }
  }

  /**
   * Moves each listed address that the kernel has on the wrong one of the two interfaces (L2). `arrived` is called
   * while it is on both, so no socket loses it.
   */
  settle(arrived: (ip: string, link: string) => void): void {
    const { addresses, interfaceFor, note } = this.#deps;
    for (const listing of this.#listings) {
      for (const placed of this.#held(listing)) {
        const { card, ip, prefix } = placed;
        const to = this.placeOf(ip) ?? interfaceFor(ip)?.name ?? card;
        if (to === card || ![listing.primary, listing.standby.name].includes(card)) continue;
        this.#attempt(`${ip} could not move to ${to}`, () => {
          this.add(to, ip, prefix);
          arrived(ip, to);
          // An earlier removal may have made it the first of its subnet.
          addresses.removePlaced({ ...placed, primary: true });
          note("info", `${to} has taken ${ip} from ${card}`);
        });
      }
    }
  }

  close(): void {
    for (const { timer } of this.#listings) clearTimeout(timer);
  }

  #listingOf(ip: string): Listing | undefined {
    return this.#listings.find(({ ips }) => ips.has(ip));
  }

  #enter(listing: Listing, state: Listing["state"]): void {
    clearTimeout(listing.timer);
    listing.timer = undefined;
    if (listing.state === state) return;
    listing.state = state;
    this.#onChange();
  }

  #useIfNothingMoves(listing: Listing): void {
    const standby = findLink(this.#socket, listing.standby.name);
    const isThere = ({ card }: PlacedAddress): boolean =>
      card === standby?.name || findLink(this.#socket, card)?.macvlanOf === standby?.index;
    if (standby !== null && this.#held(listing).every(isThere)) listing.state = "used";
  }

  #held({ ips }: Listing): PlacedAddress[] {
    const found = this.#attempt("the addresses of onStandby cannot be read", () =>
      this.#deps.addresses.find(ips),
    );
    return (found ?? []).filter(({ ip }) => this.#deps.floats(ip));
  }

  #attempt<Result>(consequence: string, act: () => Result): Result | undefined {
    try {
      return act();
    } catch (error) {
      if (!(error instanceof LeaseholdError)) throw error;
      this.#deps.note("warn", `${consequence}: ${error.message}`);
      return undefined;
    }
  }
}
