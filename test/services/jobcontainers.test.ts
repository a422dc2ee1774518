/** The containers that a job runs end with its lease (G13). Scripts stand in for the engines. */
import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { test } from "node:test";
import { setTimeout as wait } from "node:timers/promises";
import { promisify } from "node:util";
import { lease, shell, started, top, until } from "./jobbench.ts";

test("G13: the container of docker run ends when leasehold or its guard is killed", async () => {
  const made = `${top}/container`;
  const engine = `#!/bin/sh
    case $1 in
    run) echo $PPID >${made}-guard; echo "--filter=\${2#--}" >${made}; exec sleep 60;;
    ps) ! grep -qsxe "$3" ${made} || echo 0123456789ab;;
    kill) [ $2 = 0123456789ab ] && rm ${made};;
    esac`;
  writeFileSync(`${top}/docker`, engine, { mode: 0o755 });
  for (const isGuard of [false, true]) {
    const wrappers = isGuard ? [] : ["nice", "-n", "5", "timeout", "1h"];
    const child = spawn(
      `${top}/leasehold`,
      ["lease", "box", "--", ...wrappers, `${top}/docker`, "run", "db"],
      {
        stdio: "ignore",
      },
    );
    started.push(child);
    await until("its container", () => existsSync(made) && readFileSync(made).length > 0);
    process.kill(isGuard ? Number(readFileSync(`${made}-guard`)) : child.pid!, "SIGKILL");
    await until("its end", () => !existsSync(made));
  }
  const restarting = ["lease", "box", "--", `${top}/docker`, "run", "--restart", "always", "db"];
  await assert.rejects(promisify(execFile)(`${top}/leasehold`, restarting), /remove --restart/);
  const { said } = lease("hidden", "exit; docker compose up -d db");
  await until("the warning", () => /what docker runs here does not end with the lease/.test(said()));
});

const ID = "0a".repeat(32);
const ON_X64 = { skip: process.arch !== "x64" && "its client has the system calls of x64" };

/** An engine with one container, which is a file. `client` is the command line of a process that waits for it. */
function engineFor(name: string) {
  const folder = mkdtempSync(`${top}/${name}-`);
  const engine = `#!/bin/sh
    case $* in
    "ps -q "*=paused) [ ! -e ${folder}/paused ] || echo ${ID};;
    rename*) rm ${folder}/paused;;
    ps*until=*) [ ! -e ${folder}/older ] || echo ${ID};;
    ps*id=${ID}*status=*) [ ! -e ${folder}/made ] || echo ${ID};;
    ps*id=${ID}* | "ps -q --no-trunc"*) echo ${ID};;
    stop*${ID}) rm ${folder}/queued;;
    update*${ID}) touch ${folder}/updated;;
    inspect*Created*) [ -e ${folder}/older ] && echo 0 || date +%s%3N;;
    kill*${ID} | rm*${ID}) rm ${folder}/made;;
    inspect*) echo always;;
    esac`;
  for (const program of ["docker", "podman"]) writeFileSync(`${folder}/${program}`, engine, { mode: 0o755 });
  // mmap and read put the request where Go has its heap.
  const heap = "syscall(9, 0xc000000000, 4096, 3, 0x32, -1, 0); syscall(0, 0, 0xc000000000, 4096)";
  for (const verb of ["run", "exec", "wait", "attach", "logs", "up"])
    writeFileSync(`${folder}/${verb}`, `${heap}; open(F, ">made"); sleep 60`);
  const client = (program: string, words: string, wrapper = ""): string =>
    `cd ${folder}; mkdir a; cp /usr/bin/perl a/${program}; ln -s ${program} a/link
    echo /containers/${ID}/wait | ${wrapper} a/link ${words}`;
  return {
    folder,
    runs: (): boolean => existsSync(`${folder}/made`),
    before: ["env", `PATH=${folder}:${process.env.PATH}`],
    client,
    monitor: client("conmon", `run -c ${ID} x`, "setsid -w"),
  };
}

test(
  "G13: a job's container of Podman does not keep a policy that would start it at boot",
  ON_X64,
  async () => {
    const typed = ["lease", "box", "--", "podman", "run", "-d", "--restart", "always", "db"];
    await assert.rejects(promisify(execFile)(`${top}/leasehold`, typed), /remove --restart/);
    const { before, monitor } = engineFor("policy");
    const { said } = lease("policy", monitor, before);
    await until("its policy", () => /restart policy was removed/.test(said()));
  },
);

for (const [name, program, words] of [
  ["script", "docker", "run --rm -v /d:/d -edebug db psql -d shop"],
  ["compose", "docker-compose", "run --no-deps -T db -d shop"],
  ["podman", "conmon", `run -c ${ID} --exit-command-arg --rm x`],
] as const)
  test(`G13: a container that a script runs ends with the job (${name})`, ON_X64, async () => {
    const { runs, before, client } = engineFor(name);
    const { child, said } = lease(name, client(program, words), before);
    await until("its container", runs);
    if (name === "script") await until("its policy", () => /restart policy was removed/.test(said()));
    child.kill("SIGKILL");
    await until("its end", () => !runs());
  });

test("G13: so does one that begins while leasehold stands still", ON_X64, async () => {
  const { runs, before, client } = engineFor("stalled");
  const { child } = lease("stalled", `echo begun >&2; read line; ${client("docker", "run db")}`, before);
  await once(child.stderr, "data");
  child.kill("SIGSTOP");
  child.stdin.write("\n");
  await until("its container", runs);
  child.kill("SIGKILL");
  await until("its end", () => !runs());
});

test("G13: a restart that the engine has queued is cancelled before the release", ON_X64, async () => {
  const { runs, before, client, folder } = engineFor("queued");
  const { child } = lease("queued", client("docker", "run db"), before);
  await until("its container", runs);
  renameSync(`${folder}/made`, `${folder}/queued`);
  child.kill("SIGKILL");
  await until("its end", () => !existsSync(`${folder}/queued`));
});

test("G13: the guard takes Podman's policy off if leasehold stands still", ON_X64, async () => {
  const { runs, before, monitor, folder } = engineFor("still");
  const { child } = lease("still", `echo begun >&2; read line; ${monitor}`, before);
  await once(child.stderr, "data");
  child.kill("SIGSTOP");
  child.stdin.write("\n");
  await until("its container", runs);
  child.kill("SIGKILL");
  await until("its policy", () => existsSync(`${folder}/updated`));
});

test("G13: a container that Podman had before the job keeps its policy", ON_X64, async () => {
  const { before, monitor, folder } = engineFor("older");
  writeFileSync(`${folder}/older`, "");
  const { child, said } = lease("older", monitor, before);
  await until("the warning", () => /ends with this job, and starts at boot/.test(said()));
  child.kill("SIGTERM");
  await once(child, "exit");
  assert.equal(existsSync(`${folder}/updated`), false);
});

test("G13: a container of Podman that was restarted by hand ends with the job", ON_X64, async () => {
  const { runs, before, monitor, folder } = engineFor("byhand");
  const { child, said } = lease("byhand", monitor, before);
  await until("its container", () => runs() && /restart policy was removed/.test(said()));
  const script = '$| = 1; fork or print("up"), sleep 60; wait; exit $?';
  const outside = spawn(`${folder}/a/conmon`, ["-e", script, "--", "-c", ID]);
  started.push(outside);
  await once(outside.stdout, "data");
  child.kill("SIGTERM");
  assert.deepEqual(await once(outside, "exit"), [9, null]);
  await until("the warning", () => /started again from outside/.test(said()));
});

test(
  "G13: Podman learns that the guard has killed a container, so the next job can start it",
  ON_X64,
  async () => {
    const { runs, before, monitor, folder } = engineFor("stale");
    const { child } = lease("stale", monitor, before);
    await until("its container", runs);
    writeFileSync(`${folder}/queued`, "");
    writeFileSync(`${folder}/paused`, "");
    child.kill("SIGKILL");
    await until("its stop", () => !existsSync(`${folder}/queued`));
    await until("a paused one to give its name up", () => !existsSync(`${folder}/paused`));
  },
);

test("G13: the pause process of rootless Podman is no leftover", async () => {
  const script = `perl -e '$0 = "podman pause"; fork and exit; sleep 20' </dev/null >/dev/null 2>&1`;
  const { child, said } = lease("pause", script);
  await once(child, "close");
  assert.doesNotMatch(said(), /are killed/);
});

test("G13: a detached container stays, and leasehold warns of work that it cannot end", ON_X64, async () => {
  for (const words of [
    "run --pids-limit -1 --name a -itd db",
    "run --new --detach db",
    "exec db run",
    "wait db",
    "attach db",
    "logs -f db",
  ]) {
    const { runs, before, client } = engineFor("stays");
    writeFileSync(`${top}/stays`, client("docker", words));
    const { child, exit, said } = lease("stays", `. ${top}/stays`, before);
    await until("its container", runs);
    if (!words.startsWith("run"))
      await until("the warning", () => /what docker runs here does not/.test(said()));
    await wait(300);
    child.kill();
    await exit;
    assert.ok(runs(), words);
  }
  assert.match(await shell("./leasehold lease unit -- ./systemd-run true 2>&1; true"), /add --scope/);
});

test("G13: compose up in the foreground is refused, also in a script", ON_X64, async () => {
  const typed = ["lease", "box", "--", `${top}/docker`, "compose", "-f", "a.yaml", "up"];
  await assert.rejects(promisify(execFile)(`${top}/leasehold`, typed), /"compose up" is refused/);
  const { before, client } = engineFor("project");
  const { exit, said } = lease("project", `${client("docker-compose", "up db")}; true`, before);
  await until("the refusal", () => /"compose up" is refused/.test(said()));
  assert.equal(await exit, 1);
});
