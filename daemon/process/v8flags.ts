/**
 * V8 flags for a process that wakes a few dozen times a second and does the same work each time. They are set
 * before anything else is loaded. Only `npm run bench -- --suite idle` covers their effect.
 */
import { setFlagsFromString } from "node:v8";

let isBulky = false;
let hasStarted = false;

// Keep the young generation small. It would grow to three times 16 MiB, and an idle daemon would walk through
// all of it, missing every cache, before a collection.
const sizeYoung = (): void => setFlagsFromString(`--semi-space-growth-factor=${isBulky ? 2 : 1}`);
sizeYoung();
// V8 resets this flag, for the whole process, whenever it makes the heap of a new thread.
process.on("worker", (worker) => worker.once("online", sizeYoung));
// One thread clears it: waking four others for a megabyte costs more than they save.
setFlagsFromString("--no-parallel-scavenge");
// Under load, V8 would let a heap grow to four times its live objects.
setFlagsFromString("--heap-growing-percent=70");

/** With less inlining the compiler needs half the time and less memory. Under load that would cost a tenth of the locks. */
export const expectLoad = (expected: boolean): void =>
  setFlagsFromString(`--max-inlined-bytecode-size-cumulative=${expected ? 920 : 100}`);
expectLoad(false);

// Code that runs five times a second would be interpreted for many minutes. The flag comes late, so that the
// code of the start is not compiled too. Only the V8 of Node.js 20 has it.
const STARTED_MS = 15_000;
const USUAL_BUDGET = 135_168;
function setBudget(): void {
  if (process.versions.node.startsWith("20."))
    setFlagsFromString(`--interrupt-budget=${hasStarted && !isBulky ? 4000 : USUAL_BUDGET}`);
}
setTimeout(() => {
  hasStarted = true;
  setBudget();
}, STARTED_MS).unref();

/** With the flags for idling, a takeover of thousands of addresses would mostly collect and compile. */
export function expectBulkWork(expected: boolean): void {
  if (expected === isBulky) return;
  isBulky = expected;
  sizeYoung();
  setBudget();
}
