/** The API thread, with faults that a test can order. */
import { BroadcastChannel } from "node:worker_threads";
import "../../daemon/api/main.ts";

const hoard: unknown[] = [];
const faults = new BroadcastChannel("api-faults");
faults.onmessage = (message) => {
  const { data } = message as { readonly data: string };
  if (data === "throws") throw new Error("a bug");
  if (data === "runs out of memory") for (let i = 0; i < 1000; i++) hoard.push(new Array(100_000).fill(0.5));
  if (data !== "hangs") return;
  faults.postMessage("hanging");
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000);
};
