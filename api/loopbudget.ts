/** Limits a queue of jobs to a few milliseconds in each turn, so that the loop also serves its sockets. */

export interface LoopBudgetOptions {
  /** Work of one turn, milliseconds; the job that exceeds it is finished. */
  readonly budgetMs?: number;
  /** Jobs that may wait; more are refused. */
  readonly waitingMax?: number;
  readonly now?: () => number;
}

export class LoopBudget {
  readonly #budget: number;
  readonly #waitingMax: number;
  readonly #now: () => number;
  readonly #waiting: (() => void)[] = [];
  #spent = 0;
  #working = false;
  #nextTurn: NodeJS.Immediate | null = null;

  constructor({ budgetMs = 2, waitingMax = 1024, now = () => performance.now() }: LoopBudgetOptions = {}) {
    this.#budget = budgetMs;
    this.#waitingMax = waitingMax;
    this.#now = now;
  }

  /** Jobs that wait. */
  get waiting(): number {
    return this.#waiting.length;
  }

  /** Runs the job now or in a later turn, in order. Returns false and drops the job if the queue is full. */
  run(job: () => void): boolean {
    if (this.#waiting.length >= this.#waitingMax) return false;
    // A nested job is queued, because the cost of the running job is not known yet.
    if (!this.#working && this.#waiting.length === 0 && this.#spent < this.#budget) this.#work(job);
    else this.#waiting.push(job);
    // A little time is charged to the next turn, which saves a turn just to forget it.
    if (this.#waiting.length > 0 || this.#spent >= this.#budget / 4)
      this.#nextTurn ??= setImmediate(() => this.#turn());
    return true;
  }

  close(): void {
    if (this.#nextTurn !== null) clearImmediate(this.#nextTurn);
    this.#nextTurn = null;
    this.#waiting.length = 0;
  }

  #turn(): void {
    this.#nextTurn = null;
    this.#spent = 0;
    while (this.#spent < this.#budget) {
      const job = this.#waiting.shift();
      if (job === undefined) return;
      this.#work(job);
    }
    // A job may already have scheduled the next turn.
    this.#nextTurn ??= setImmediate(() => this.#turn());
  }

  #work(job: () => void): void {
    const before = this.#now();
    this.#working = true;
    try {
      job();
    } finally {
      this.#working = false;
      this.#spent += this.#now() - before;
    }
  }
}
