/**
 * Listens for other machines that claim an address of this node (RFC 5227, 2.4). A filter in the kernel drops
 * the rest of the network's ARP and neighbour discovery.
 */
import { parseClaim } from "../kernel/echoframes.ts";
import { wordFilter } from "../kernel/filter.ts";
import { addressBytes } from "../kernel/ipv6.ts";
import { ETH_P_IPV6, ND_TYPE_OFFSET } from "../kernel/nd.ts";
import { ETH_P_ARP, openPacketSocket, type PacketSocket } from "../kernel/packet.ts";
import { interfaceIndex, KernelError } from "../kernel/syscalls.ts";

/** DEFEND_INTERVAL: two machines that both defend an address must not flood the network. */
const REPORT_EVERY_MS = 10_000;
/** The filters are rebuilt after a takeover, not during it. The holder probes meanwhile (G10). */
const REBUILD_AFTER_MS = 500;
const OWN_MACS_VALID_MS = 1000;
/** Where the last four bytes of a claimed address are: ARP's sender; an IPv6 source, an advertisement's target. */
const CLAIMED_AT = { four: [28], six: [34, ND_TYPE_OFFSET + 20] } as const;

interface Watched {
  card: string;
  /** The address's last four bytes; null until the filter is built. */
  word: number | null;
  reportedAt: number;
}

export class ClaimWatch {
  readonly #ownMacs: () => readonly string[];
  readonly #report: (ip: string, mac: string) => void;
  readonly #watched = new Map<string, Watched>();
  /** By ethertype and interface. They stay open, because closing one blocks for milliseconds. */
  readonly #sockets = new Map<string, { readonly index: number; readonly socket: PacketSocket }>();
  #own = { macs: [] as readonly string[], until: 0 };
  /** Set from a local switch until the filters are rebuilt. */
  #cardOf: ((ip: string) => string | undefined) | null = null;
  #timer: NodeJS.Timeout | null = null;

  constructor(ownMacs: () => readonly string[], report: (ip: string, mac: string) => void) {
    this.#ownMacs = ownMacs;
    this.#report = report;
  }

  watch(ip: string, card: string): void {
    if (this.#watched.get(ip)?.card === card) return;
    this.#watched.set(ip, { card, word: null, reportedAt: Number.NEGATIVE_INFINITY });
    this.#rebuildLater();
  }

  follow(cardOf: (ip: string) => string | undefined): void {
    this.#cardOf = cardOf;
    this.#rebuildLater();
  }

  forget(ip: string): void {
    if (this.#watched.delete(ip)) this.#rebuildLater();
  }

  close(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    for (const { socket } of this.#sockets.values()) socket.close();
  }

  #rebuildLater(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = null;
      this.#rebuild();
    }, REBUILD_AFTER_MS).unref();
  }

  #rebuild(): void {
    const words = new Map([...this.#sockets.keys()].map((key): [string, number[]] => [key, []]));
    for (const [ip, watched] of this.#watched) {
      watched.card = this.#cardOf?.(ip) ?? watched.card;
      const key = `${ip.includes(":") ? ETH_P_IPV6 : ETH_P_ARP} ${watched.card}`;
      watched.word ??= addressBytes(ip).subarray(-4).readUInt32BE();
      if (!words.has(key)) words.set(key, []);
      words.get(key)?.push(watched.word);
    }
    this.#cardOf = null;
    for (const [key, some] of words) {
      try {
        this.#listen(key, some);
      } catch (error) {
        // The interface is gone, and its addresses are watched again when they are added again.
        if (!(error instanceof KernelError)) throw error;
      }
    }
  }

  #listen(key: string, words: readonly number[]): void {
    const [protocol, card = ""] = key.split(" ");
    const index = interfaceIndex(card);
    let open = this.#sockets.get(key);
    if (open?.index !== index) {
      open?.socket.close();
      open = { index, socket: openPacketSocket(card, Number(protocol)) };
      this.#sockets.set(key, open);
      open.socket.listen(({ bytes }) => this.#hear(bytes));
    }
    const six = Number(protocol) === ETH_P_IPV6;
    open.socket.filter(wordFilter(index, six ? CLAIMED_AT.six : CLAIMED_AT.four, words, six));
  }

  #hear(frame: Buffer): void {
    const claim = parseClaim(frame);
    const watched = claim === null ? undefined : this.#watched.get(claim.ip);
    const now = performance.now();
    if (claim === null || watched === undefined || now - watched.reportedAt < REPORT_EVERY_MS) return;
    // Two interfaces of this machine in one network hear each other.
    if (now < this.#own.until && this.#own.macs.includes(claim.mac)) return;
    this.#own = { macs: this.#ownMacs(), until: now + OWN_MACS_VALID_MS };
    if (this.#own.macs.includes(claim.mac)) return;
    watched.reportedAt = now;
    this.#report(claim.ip, claim.mac);
  }
}
