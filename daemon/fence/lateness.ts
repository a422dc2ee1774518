/**
 * Holds a shot that was late outside a test against its outlets (F10, R11). Nobody may see it land, and its shooter
 * may be fenced first. So the journal keeps each slow shot until its target has booted, or has plainly outlived it.
 */
import type { Millis, NodeId } from "../../consensus/core/types.ts";
import { lastShotBy } from "../../consensus/ledger/outlets.ts";
import { currentSession } from "../../consensus/ledger/query.ts";
import { promptTimeOf } from "../../consensus/ledger/shots.ts";
import type { Incarnation, Ledger, Outlet } from "../../consensus/ledger/types.ts";
import type { Findings } from "./findings.ts";
import { LANDING_MS, type SlowShot } from "./journal.ts";

export interface LatenessDeps {
  readonly self?: NodeId;
  readonly ledger?: () => Ledger;
  readonly wallClock: () => number;
  readonly incarnationOf?: (node: NodeId) => Incarnation | undefined;
  readonly bootOf?: (node: NodeId) => string | undefined;
}

export interface ShotWatch {
  /** The device has not refused the command, and still reads as on. */
  taken(): void;
  /** `took`: until the query that has read the outlets as off, if one has. */
  end(took: Millis | null): void;
}

type Save = (shots: readonly SlowShot[]) => Promise<void>;

export class Lateness {
  readonly #deps: LatenessDeps;
  readonly #findings: Findings;
  readonly #save: Save;
  /** Those whose order has ended. */
  readonly #shots = new Set<SlowShot>();
  readonly #underWay = new Set<SlowShot>();
  saved = Promise.resolve();

  constructor(deps: LatenessDeps, findings: Findings, save: Save = async () => {}) {
    this.#deps = deps;
    this.#findings = findings;
    this.#save = save;
  }

  restore(shots: readonly SlowShot[]): void {
    for (const shot of shots) this.#shots.add(shot);
  }

  /** A test judges these outlets anew, and its reboot shows nothing about an earlier shot. */
  forget(node: NodeId): void {
    this.#findings.lateness.delete(node);
    for (const shot of this.#shots) if (shot.node === node) this.#drop(shot);
  }

  /** Call it as the order begins. A prompt shot writes nothing. */
  watch(aim: Pick<SlowShot, "node" | "outlets" | "incarnation" | "targetBoot">): ShotWatch | undefined {
    const ledger = this.#deps.ledger?.();
    const isReal = ({ device }: Outlet) =>
      ledger?.document?.devices?.some(({ name, type }) => name === device && type !== "lab");
    if (ledger === undefined || !aim.outlets.some(isReal)) return undefined;
    const reach = promptTimeOf(ledger, aim.node);
    const shot: SlowShot = { ...aim, firedAt: this.#deps.wallClock(), outlasted: reach, state: "sent" };
    const timer = setTimeout(() => {
      this.#underWay.add(shot);
      this.#write();
    }, reach / 2).unref();
    return {
      taken: () => {
        if (shot.state !== "sent") return;
        shot.state = "taken";
        if (this.#underWay.has(shot)) this.#write();
      },
      end: (took) => {
        clearTimeout(timer);
        const wasSaved = this.#underWay.delete(shot);
        if (took === null ? shot.state === "taken" : took > reach)
          this.#fail({ ...shot, outlasted: took ?? reach }, took !== null);
        else if (wasSaved) this.#write();
      },
    };
  }

  /** A pair stops using those outlets only when their node is back, because it needs their "off" until then. */
  follow(ledger: Ledger): void {
    const { self, incarnationOf, bootOf, wallClock } = this.#deps;
    const isPair = ledger.document?.nodes.filter(({ voter }) => voter).length === 2;
    for (const shot of [...this.#shots]) {
      const { node, state, firedAt, targetBoot } = shot;
      const heard = incarnationOf?.(node);
      if (heard === undefined || currentSession(ledger, node)?.id.incarnation !== heard) continue;
      const hasBooted = heard !== shot.incarnation && (!targetBoot || targetBoot !== bootOf?.(node));
      if (state !== "failed") {
        // An unanswered order may never have arrived, and a whole site may lose power.
        const wasFenced = ledger.stops.some(
          (stop) => stop.node === self && stop.kind === "fenced" && stop.at >= firedAt,
        );
        this.#drop(shot);
        if (state === "taken" || (wasFenced && hasBooted)) this.#fail(shot, true);
      } else if (hasBooted) {
        if (isPair && shot.outlasted >= promptTimeOf(ledger, node)) {
          this.#findings.lateness.set(node, shot.outlasted);
          void this.#findings.note(node, shot.outlets, "wrong");
        }
        this.#drop(shot);
      } else if (Math.abs(wallClock() - firedAt) > LANDING_MS) this.#drop(shot);
    }
  }

  /** An order reports the outlets that it has read as on by itself, so that is no news. */
  #fail(shot: SlowShot, isNews: boolean): void {
    const key = ({ node, outlets }: SlowShot): string => JSON.stringify([node, outlets]);
    for (const earlier of this.#shots) if (key(earlier) === key(shot)) this.#shots.delete(earlier);
    this.#shots.add({ ...shot, state: "failed" });
    if (isNews) void this.#findings.note(shot.node, shot.outlets.map(lastShotBy), "failed");
    this.#write();
  }

  #drop(shot: SlowShot): void {
    this.#shots.delete(shot);
    this.#write();
  }

  #write(): void {
    // The journal logs its own failure.
    this.saved = this.saved.then(() => this.#save([...this.#shots, ...this.#underWay])).catch(() => {});
  }
}
