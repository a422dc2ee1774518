/**
 * Finds the containers of a job's clients that have bypassed `engine.sh`, as `/usr/bin/docker` does (G13). Docker does
 * not say whose a container is. Only the client knows: its open request for the container's end is in its memory.
 */
import { execFile } from "node:child_process";
import { open, readFile } from "node:fs/promises";
import { basename } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { detaches, plainRunOf } from "../../services/agents/delegation/namedcontainers.ts";
import { describeGuest } from "./container.ts";
import { callOf, descendantsOf } from "./processes.ts";

const LOOK_MS = 250;
/** A client may pull its image for longer, and is followed after the warning too. */
const PATIENCE_MS = 10_000;
/** Go's heap begins at a multiple of this. */
const HEAP_STEP = 4 << 20;
const HEAP_MAX = 16 * HEAP_STEP;
const REQUEST = /\/containers\/([\da-f]{64})\/(?:wait|attach)/;

/** Throws if this user may not read the process. */
async function containerOfClient(pid: string): Promise<string | undefined> {
  const maps = await readFile(`/proc/${pid}/maps`, "latin1");
  const memory = await open(`/proc/${pid}/mem`);
  try {
    for (const [, from, to] of maps.matchAll(/^(\w+)-(\w+) rw-p 0+ 00:00 /gm)) {
      const [start, end] = [Number(`0x${from}`), Number(`0x${to}`)];
      if (start % HEAP_STEP !== 0 || end - start > HEAP_MAX) continue;
      const { buffer } = await memory.read(Buffer.alloc(end - start), 0, end - start, start);
      const id = REQUEST.exec(buffer.toString("latin1"))?.[1];
      if (id !== undefined) return id;
    }
    return undefined;
  } finally {
    await memory.close();
  }
}

/** What a call waits for: one container of Docker, other work, or nothing. What begins with -d is meant to stay. */
function waitsFor(call: readonly string[]): "container" | "other" | null {
  const program = basename(call[0] ?? "");
  const at = call.findIndex((word) => /^(run|exec|up|start)$/.test(word));
  if (at < 0 || !/^(docker(-compose)?|nerdctl)$/.test(program)) return null;
  // Compose is a process of its own.
  if (program === "docker" && call.slice(0, at).includes("compose")) return null;
  const [verb, ...rest] = call.slice(at);
  const options = verb === "up" ? rest : plainRunOf(["docker", "run", ...rest])!.options;
  if (detaches(options) || options.includes("--wait")) return null;
  if (verb === "start" && !rest.some((word) => /^(-[ai]+|--attach)$/.test(word))) return null;
  return program !== "nerdctl" && (verb === "run" || verb === "start") ? "container" : "other";
}

export interface ClientWatch {
  /** The guard finds these containers by itself. */
  readonly label: string;
  readonly ended: AbortSignal;
  found(id: string): void;
  warn(text: string): void;
}

/** The guard can only ask the engine of this process. */
async function objectionTo(id: string): Promise<string | null> {
  const question = ["inspect", "--format={{.HostConfig.RestartPolicy.Name}}", id];
  const policy = await promisify(execFile)("docker", question, { timeout: PATIENCE_MS }).then(
    ({ stdout }) => stdout.trim(),
    () => null,
  );
  if (policy === null) return describeGuest("docker");
  return /^(no)?$/.test(policy)
    ? null
    : "a container of the job would start again without the lease; remove --restart";
}

export async function watchClients({ label, ended, found, warn }: ClientWatch): Promise<void> {
  /** When each client was first seen. Null once it is dealt with. */
  const since = new Map<string, number | null>();
  for (; !ended.aborted; await sleep(LOOK_MS, undefined, { ref: false })) {
    const pids = descendantsOf(String(process.pid));
    for (const pid of since.keys()) if (!pids.includes(pid)) since.delete(pid);
    for (const pid of pids) {
      const call = since.get(pid) === null ? [] : callOf(pid);
      const work = call.includes(`--label=${label}`) ? null : waitsFor(call);
      if (work === null) continue;
      const id = work === "container" ? await containerOfClient(pid).catch(() => null) : null;
      const seenAt = since.get(pid) ?? performance.now();
      since.set(pid, id === undefined ? seenAt : null);
      const warnIfThere = (text: string | null) => text !== null && callOf(pid).length > 1 && warn(text);
      if (id) {
        found(id);
        void objectionTo(id).then(warnIfThere);
      } else if (id === null || performance.now() > seenAt + PATIENCE_MS)
        warnIfThere(describeGuest(basename(call[0]!)));
    }
  }
}
