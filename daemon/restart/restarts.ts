/**
 * The one path of a restart, whether a signal, a command or a package asks for it. The previous process walks it up
 * to the handover (`departure.ts`), and the next one to its end (`outcome.ts`). This file keeps the requests in
 * order, and gives each step to the log and to the clients.
 */
import type { Logger } from "pino";
import { hasEnded } from "../../consensus/ledger/keys.ts";
import { WITHDRAWAL_FROM } from "../../consensus/ledger/operations.ts";
import { messageOf } from "../../errors.ts";
import type { EventLoop } from "../loop.ts";
import { going, undone } from "../operations/requests.ts";
import type { RestartRequest, RestartStep } from "../operations/restart.ts";
import { type Departure, type DepartureDeps, depart, failed } from "./departure.ts";
import { type Away, takeBack } from "./detour.ts";
import type { Arrival } from "./outcome.ts";
import type { Ending } from "./shutdown.ts";
import { commitSoon, Turn } from "./turn.ts";

export interface RestartDeps extends DepartureDeps {
  readonly loop: DepartureDeps["loop"] & Pick<EventLoop, "keepAlive">;
  readonly log: Pick<Logger, "info" | "warn">;
  /** What the operator must still do after a restart, or null. */
  readonly advise: () => Promise<string | null>;
  /** Gets the last step of the restart that started this process. */
  readonly onOutcome: (text: string) => void;
}

/** One restart, for one or several requests. */
interface Run {
  readonly requests: RestartRequest[];
  readonly steps: RestartStep[];
  readonly away: Away[];
}

const RUNS_KEPT = 8;
const STARTS = "starts its next daemon";
const FINISHES = "first finishes its earlier restart";

export class Restarts {
  /** For `status`: the restart that has failed, or waits for an operator. */
  warnings: readonly string[] = [];
  readonly #deps: RestartDeps;
  readonly #turn: Turn;
  readonly #runs: Run[] = [];
  /** The restart that started this process. */
  readonly #inherited: Run | null = null;
  /** The restart that new requests join, because its next process has not read any file yet. */
  #coming: Run | null = null;
  /** Resolves when this daemon has started, and has finished every restart so far. */
  #free: Promise<Ending>;
  #isWithdrawing = false;
  #started!: (ending: Ending) => void;

  /** Make it before the loop starts. `arrival` is null unless a restart has started this process. */
  constructor(deps: RestartDeps, arrival: Arrival | null) {
    const { replica, proposer, loop } = deps;
    this.#deps = deps;
    this.#turn = new Turn(replica.self, proposer, (renewal, kept) => loop.keepAlive(renewal, kept));
    this.#free = new Promise((resolve) => {
      this.#started = resolve;
    });
    loop.onChange(() => this.#withdrawAbandoned());
    if (arrival === null) return;
    const { requests, steps, away, later } = arrival.unfinished;
    const run = { requests: [...requests], steps: [...steps], away: [...away] };
    this.#inherited = run;
    this.#turn.keep();
    this.#enqueue(run, arrival.outcome);
    for (const request of later) this.request(request);
  }

  /** The daemon has started, and its API answers. */
  open(ending: Ending): void {
    this.#started(ending);
  }

  /** Asks for a restart, unless the request is known. Returns the steps so far. */
  request(request: RestartRequest): readonly RestartStep[] {
    const known = this.#stepsOf(request.requestId);
    if (known !== undefined) return known;
    if (hasEnded(this.#deps.replica.ledger, request.askedWith)) return [undone("This key is revoked.")];
    this.#deps.log.info(`a restart was requested by ${request.by}`);
    if (this.#coming === null) {
      const isBusy = this.#runs.some(({ steps }) => steps.at(-1)?.done !== true);
      const steps = [going("wanted", `${this.#deps.replica.self} ${isBusy ? FINISHES : STARTS}`)];
      const run: Run = { requests: [], steps, away: [] };
      this.#coming = run;
      this.#enqueue(run, (ending) => this.#leave(run, ending));
    }
    this.#coming.requests.push(request);
    return this.#coming.steps;
  }

  /** The log knows the request that an older release has carried out, and one whose restart ended in a crash. */
  #stepsOf(id: string): readonly RestartStep[] | undefined {
    const { ledger, self, session } = this.#deps.replica;
    const known = this.#runs.find(({ requests }) => requests.some(({ requestId }) => requestId === id));
    const recorded = ledger.restarts.get(self);
    if (known !== undefined || recorded?.requestId !== id) return known?.steps;
    if (recorded.session.incarnation === session.incarnation) return undefined;
    const crash = `the daemon of ${self} ended without a handover, and was started anew; its log says why`;
    return this.#inherited?.steps ?? [undone(crash)];
  }

  #enqueue(run: Run, walk: (ending: Ending) => Promise<RestartStep>): void {
    if (this.#runs.push(run) > RUNS_KEPT) this.#runs.shift();
    this.#free = this.#free.then(async (ending) => {
      const last = await walk(ending).catch((error: unknown) =>
        failed(this.#deps.replica.self, messageOf(error)),
      );
      if (this.#coming === run) this.#coming = null;
      // Nobody reads the answer to a signal.
      if (run !== this.#inherited) this.warnings = [last.text];
      await this.#conclude(run, ending, last);
      this.#withdrawAbandoned();
      return ending;
    });
  }

  /** The Restart of a failed run would delay a shot for as long as this process runs, and may commit late (H5). */
  #withdrawAbandoned(): void {
    if (this.#isWithdrawing || this.#abandoned() === null) return;
    this.#isWithdrawing = true;
    // Between two runs, because it would also withdraw the announcement of the next.
    this.#free = this.#free.then(async (ending) => {
      const by = this.#abandoned()?.by;
      const node = this.#deps.replica.self;
      if (by !== undefined && !ending.signal.aborted)
        await commitSoon(this.#deps.proposer, { type: "restart", node, requestId: "", by });
      this.#isWithdrawing = false;
      return ending;
    });
  }

  /** The request of this incarnation's Restart in the ledger, if its run has ended. */
  #abandoned(): RestartRequest | null {
    const { ledger, self, session } = this.#deps.replica;
    const recorded = ledger.restarts.get(self);
    if (recorded?.session.incarnation !== session.incarnation || ledger.level < WITHDRAWAL_FROM) return null;
    const ended = this.#runs.filter(({ steps }) => steps.at(-1)?.done === true);
    return (
      ended.flatMap(({ requests }) => requests).find(({ requestId }) => requestId === recorded.requestId) ??
      null
    );
  }

  async #leave(run: Run, ending: Ending): Promise<RestartStep> {
    this.warnings = [];
    this.#say(run, going("wanted", `${this.#deps.replica.self} ${STARTS}`));
    const departure: Departure = {
      ...run,
      turn: this.#turn,
      ending,
      say: (step, level) => this.#say(run, step, level),
      onLoading: () => {
        this.#coming = null;
      },
      later: () => this.#coming?.requests ?? [],
    };
    return await depart(this.#deps, departure);
  }

  /** Takes the groups back, ends the turn, and says the last step. */
  async #conclude(run: Run, { signal }: Ending, last: RestartStep): Promise<void> {
    const { proposer, replica } = this.#deps;
    const announce = (text: string): void => this.#say(run, going("moving", text));
    const returned = await takeBack(proposer, replica, run.away, announce, signal);
    await this.#turn.end();
    const advice = run === this.#inherited ? await this.#deps.advise() : null;
    if (advice !== null) this.warnings = [advice];
    const text = [last.text, ...returned.sentences, advice ?? []].flat().join("; ");
    const step = last.ok && !returned.ok ? undone(text) : { ...last, text };
    this.#say(run, step, step.ok ? "info" : "warn");
    if (run === this.#inherited) this.#deps.onOutcome(text);
  }

  #say({ steps }: Run, step: RestartStep, level: "info" | "warn" = "info"): void {
    if (steps.at(-1)?.text === step.text) return;
    steps.push(step);
    this.#deps.log[level]({ restart: step.stage, done: step.done }, step.text);
  }
}
