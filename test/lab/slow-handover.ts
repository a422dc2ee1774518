/**
 * Loaded into patient daemons. The file `slow` beside the node file names milliseconds by which each run of a next
 * process's rehearsal is delayed. A test thereby chooses the expected gap, and can keep a lease that no busy machine
 * loses. An older release has no rehearsal, and is slow to get ready instead.
 * Apart from that delay, a rehearsal counts as on a quiet machine, so that other tests' load changes no plan.
 *
 * The file `stall` names milliseconds for which a next process stands still in the gap, which no estimate foresees.
 * The file `pause` does the same for the moment after its first heartbeat.
 */
import { existsSync, readFileSync } from "node:fs";
import { Socket } from "node:net";
import { dirname, join } from "node:path";
import { Server } from "node:tls";

const send = process.send?.bind(process);
const file = join(dirname(process.argv.at(-1) ?? ""), "slow");
const delay = existsSync(file) ? Number(readFileSync(file, "utf8")) : 0;

if (send !== undefined && delay > 0) {
  const { emit } = Server.prototype;
  // Only the rehearsal's connections are no sockets.
  Server.prototype.emit = function (this: Server, name: string, ...args: unknown[]) {
    const pass = (): boolean => Reflect.apply(emit, this, [name, ...args]);
    return name !== "connection" || args[0] instanceof Socket ? pass() : Boolean(setTimeout(pass, delay));
  };
}

const QUIET_REHEARSAL_MS = 50;

if (send !== undefined) {
  process.send = ((message: { readonly type?: string; readonly rehearsal?: number }, ...rest: []) => {
    const { type, rehearsal } = message;
    if (rehearsal !== undefined)
      return send({ ...message, rehearsal: Math.min(rehearsal, delay + QUIET_REHEARSAL_MS) }, ...rest);
    if (type !== "ready" || delay === 0) return send(message, ...rest);
    setTimeout(() => send(message, ...rest), 6 * delay);
    return true;
  }) as NonNullable<typeof process.send>;
}

const standStill = (named: string): unknown =>
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(readFileSync(named, "utf8")));

const stall = join(dirname(file), "stall");

if (send !== undefined && existsSync(stall)) {
  const { emit } = process;
  process.emit = ((name: string, ...args: { readonly type?: string }[]) => {
    if (name === "message" && args[0]?.type === "inherit") standStill(stall);
    return Reflect.apply(emit, process, [name, ...args]);
  }) as typeof process.emit;
}

const pause = join(dirname(file), "pause");

if (send !== undefined && existsSync(pause)) {
  const { prototype } = (await import(join(dirname(process.argv[1]!), "loop.js"))).EventLoop;
  const { performEffect } = prototype;
  prototype.performEffect = function (this: unknown, effect: { readonly type: string }) {
    performEffect.call(this, effect);
    if (effect.type !== "beat") return;
    prototype.performEffect = performEffect;
    standStill(pause);
  };
}
