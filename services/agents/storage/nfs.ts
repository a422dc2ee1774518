/** Runs the kernel's NFS server so that clients take its successor for the same server after a restart (X7). */
import { createHash } from "node:crypto";
import { existsSync, readFileSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import type { NfsExport, Resource } from "../../port.ts";
import { emptyCgroup, processesIn } from "../cgroup.ts";
import { plain } from "../checks/answers.ts";
import { findProgram } from "../exec.ts";
import { groupOf } from "../files.ts";
import {
  type Health,
  type Operation,
  type ResourceAgent,
  type StartOperation,
  succeed,
} from "../resources/agent.ts";
import { enabledUnits, namesIn, textOf } from "./kernelfiles.ts";
import { isWithin, listMounts, unescaped } from "./mounts.ts";
import { CLEAR, RECORD_CONNECTIONS, RUN, START, STOP } from "./nfsscripts.ts";
import { sendRestartNotice } from "./restartnotice.ts";
import { tickle } from "./tickle.ts";

const DAEMONS = ["nfsdcld", "rpc.statd", "rpc.mountd"];
const REMEDY = "run: systemctl mask --now nfs-server nfs-mountd nfsdcld rpc-statd";
/** Linux answers one stray ACK in half a second. */
const TICKLE_AGAIN_MS = 600;

const script = (text: string, ...args: string[]): string[] => ["sh", "-c", text, "nfs", ...args];
const programOf = (pid: number | string): string => textOf(`/proc/${pid}/comm`);
const kernelServes = (): boolean => Number(textOf("/proc/fs/nfsd/threads")) > 0;
const exportsOf = ({ parameters }: Resource): NfsExport[] => JSON.parse(parameters.exports ?? "[]");

export function nfsAgent(resource: Resource): ResourceAgent {
  return {
    start: (operation) => start(resource, operation),
    monitor: (operation) => monitor(resource, operation),
    objection: async () => objection(),
    announced: callClients,
    async stop({ run, cgroup, timeout }) {
      if (!existsSync(RUN)) return;
      await succeed("the stop of the NFS server", run(script(STOP)));
      await emptyCgroup(cgroup, timeout / 2);
      await succeed(`the removal of ${RUN}`, run(script(CLEAR)));
    },
  };
}

/** The repetitions are not awaited, because the next address waits for this operation. */
async function callClients({ warn }: Operation, ip: string): Promise<void> {
  const before = `${RUN}/before`;
  const startedAt = () => statSync(before, { throwIfNoEntry: false })?.ctimeMs;
  const started = startedAt();
  const notice = {
    ip,
    state: readFileSync(`${before}/state`).readInt32LE(),
    isCurrent: () => startedAt() === started,
  };
  const records = namesIn(`${before}/sm.bak`).map((name) => textOf(`${before}/sm.bak/${name}`));
  void sendRestartNotice(notice, records.join("\n")).then((silent) => {
    if (silent.length > 0) warn(`NFSv3 locks may be lost: no statd answers on ${plain(silent.join(", "))}`);
  });
  const connections = textOf(`${before}/connections`);
  await tickle(ip, connections);
  // By then the address may be gone.
  wait(TICKLE_AGAIN_MS)
    .then(() => tickle(ip, connections))
    .catch(() => {});
}

function objection(): string | null {
  try {
    for (const program of DAEMONS) findProgram(program, process.env.PATH ?? "");
  } catch {
    return "the programs of the NFS server are missing; install them (Debian: nfs-kernel-server)";
  }
  if (enabledUnits().some((unit) => basename(unit) === "nfs-server.service"))
    return `this machine starts its own NFS server at boot; ${REMEDY}`;
  if (existsSync(RUN)) return null;
  const pids = namesIn("/proc").filter((name) => /^\d+$/.test(name));
  const rival = kernelServes() ? "an NFS server" : pids.map(programOf).find((name) => DAEMONS.includes(name));
  return rival === undefined ? null : `${rival} runs outside the group; ${REMEDY}`;
}

async function start(resource: Resource, operation: StartOperation): Promise<void> {
  if (existsSync(RUN)) await nfsAgent(resource).stop(operation);
  const refusal = objection();
  if (refusal !== null) throw new Error(refusal);
  const {
    grace = "30000",
    threads = "8",
    serverName = `leasehold-${groupOf(operation.name)}`,
  } = resource.parameters;
  const state = resource.parameters.state ?? stateFolderOf(resource.subject);
  const exports = exportsOf(resource).flatMap(exportArguments);
  const command = script(START, state, String(Number(grace) / 1000), threads, serverName, ...exports);
  await succeed("the start of the NFS server", operation.launch(command));
}

function stateFolderOf(path: string): string {
  const mount = listMounts().findLast(({ at }) => isWithin(path, at));
  if (mount !== undefined) return join(mount.at, ".leasehold-nfs");
  throw new Error(`${path} is on no mounted disk; add a filesystem member, or set state to a shared folder`);
}

/** File handles contain the fsid, so its default must never change. */
export function exportArguments({ path, clients, options, fsid }: NfsExport): string[] {
  const id = fsid || createHash("sha256").update(path).digest("hex").slice(0, 32);
  const all = ["rw,sync,no_subtree_check", options, `fsid=${id}`].filter(Boolean).join(",");
  return clients.flatMap((client) => [all, `${client.replace(/^[^/]*:[^/]*/, "[$&]")}:${path}`]);
}

async function monitor(resource: Resource, { run, cgroup }: Operation): Promise<Health> {
  if (!existsSync(RUN)) return { state: "stopped", why: "the NFS server does not run" };
  const running = processesIn(cgroup).map(programOf);
  const ended = kernelServes() ? DAEMONS.find((name) => !running.includes(name)) : "the kernel's NFS server";
  if (ended !== undefined) return { state: "failed", why: `${ended} has ended` };
  const exported = new Set(textOf("/var/lib/nfs/etab").match(/^\S+/gm)?.map(unescaped));
  for (const each of exportsOf(resource).filter(({ path }) => !exported.has(path))) {
    // exportfs lists a folder without its symbolic links.
    if (exported.has((await run(["realpath", each.path])).output.trim())) continue;
    return { state: "failed", why: `${each.path} is no longer exported, as after exportfs -r` };
  }
  const { status, summary } = await run(script(RECORD_CONNECTIONS));
  return status === 0
    ? { state: "running", why: "the NFS server runs" }
    : { state: "degraded", why: `the recording of the clients' connections ${summary}` };
}
