/**
 * Detects problems of this machine's clock. Leases allow a rate error of `rho` (P1), and a time service may
 * far exceed that while it slews the clock. Certificates depend on the wall clock.
 */
import type { Millis } from "../../consensus/core/types.ts";

/** Over a shorter interval the delay between two readings distorts the rate. */
const INTERVAL_MIN_MS: Millis = 50;

/**
 * The returned function gives the least fraction by which the kernel's clock ran faster (negative: slower)
 * than the oscillator since the previous call. The clocks cannot be read at the same instant, so a pause
 * between the readings is discounted.
 */
export function watchRate(timers: () => Millis, raw: () => Millis): () => number {
  const read = () => ({ before: timers(), at: raw(), after: timers() });
  let last = read();
  let rate = 0;
  return () => {
    const now = read();
    const elapsed = now.at - last.at;
    if (elapsed < INTERVAL_MIN_MS) return rate;
    const least = (now.before - last.after) / elapsed - 1;
    const most = (now.after - last.before) / elapsed - 1;
    rate = least > 0 ? least : Math.min(0, most);
    last = now;
    return rate;
  };
}

/** A certificate's period of validity, in milliseconds since 1970. */
export interface Validity {
  readonly from: number;
  readonly to: number;
}

/** Explains why the certificates are invalid by this wall clock. Null if they are valid. */
export function describeWrongDate({ from, to }: Validity, wallClock: number): string | null {
  if (wallClock >= from && wallClock <= to) return null;
  const day = (at: number): string => new Date(at).toISOString().slice(0, 10);
  const valid = `this cluster's certificates are valid from ${day(from)} to ${day(to)}`;
  const until = "set the clock, or no other node and no client can connect";
  return `this machine's clock is wrong: it says ${day(wallClock)}, and ${valid}; ${until}`;
}

/** A certificate is renewed long before this. */
const EXPIRY_WARNING_MS = 180 * 24 * 3_600_000;

function describeNearExpiry({ to }: Validity, wallClock: number): string | null {
  if (to - wallClock > EXPIRY_WARNING_MS) return null;
  const day = new Date(to).toISOString().slice(0, 10);
  return `this node's certificate expires on ${day}; run \`leasehold keys renew\` on it, and restart its daemon`;
}

const percent = (rate: number): string => `${Number((100 * Math.abs(rate)).toPrecision(2))} %`;

/** The advised limit in parts per million. It is half of `rho`, because the oscillator has an error too. */
const advice = (rho: number): number => Math.round(500_000 * rho);

/** A warning if the measured `rate` exceeds `rho`, otherwise null. */
function describeClockRate(rate: number, rho: number): string | null {
  if (Math.abs(rate) <= rho) return null;
  const how = rate > 0 ? "fast" : "slow";
  return (
    `this machine's clock has just run ${percent(rate)} too ${how}, ` +
    `and leases allow for ${percent(rho)} (timing.rho): two nodes may serve ` +
    `at once. Limit the slew rate of the time service; for chrony: maxslewrate ${advice(rho)}`
  );
}

/** A warning if chronyd's `limit`, a fraction, exceeds `rho`, otherwise null. */
export function describeSlewLimit({ limit, file }: SlewLimit, rho: number): string | null {
  if (limit <= rho) return null;
  return (
    `chronyd may make this machine's clock run ${percent(limit)} too fast or too slow, ` +
    `and leases allow for ${percent(rho)} (timing.rho): ` +
    `write "maxslewrate ${advice(rho)}" into ${file} and restart it`
  );
}

export interface SlewLimit {
  readonly limit: number;
  readonly file: string;
}

export interface ClockOptions {
  readonly validity: Validity;
  readonly wallClock: () => number;
  /** See `watchRate`. */
  readonly rate: () => number;
  /** See `watchChrony`. */
  readonly limit: () => Promise<SlewLimit | null>;
  /** Of the document in force. */
  readonly rho: () => number;
  readonly now: () => Millis;
}

/** How long a wrong rate stays in the warnings. */
const REMEMBERED_MS: Millis = 600_000;

/** Collects all warnings about the clock. */
export class ClockWatch {
  readonly #options: ClockOptions;
  #worst = { rate: 0, at: Number.NEGATIVE_INFINITY };
  #limit: SlewLimit | null = null;

  constructor(options: ClockOptions) {
    this.#options = options;
  }

  /** Call every few seconds: a slew may last no longer. */
  look(): void {
    const now = this.#options.now();
    const rate = this.#options.rate();
    if (Math.abs(rate) >= Math.abs(this.#worst.rate) || now - this.#worst.at > REMEMBERED_MS)
      this.#worst = { rate, at: now };
  }

  /** Reads the limit of the time service. */
  async inquire(): Promise<void> {
    this.#limit = await this.#options.limit();
  }

  warnings(): string[] {
    this.look();
    const { validity, wallClock, rho } = this.#options;
    const seen = describeClockRate(this.#worst.rate, rho());
    const allowed = this.#limit === null ? null : describeSlewLimit(this.#limit, rho());
    const date = describeWrongDate(validity, wallClock()) ?? describeNearExpiry(validity, wallClock());
    // A measured error takes precedence over a possible one.
    return [date, seen ?? allowed].filter((text) => text !== null);
  }
}
