/** `leasehold lease NAME -- COMMAND` with real processes: nothing of a job outlives its lease (G13). */
import assert from "node:assert/strict";
import { execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { test } from "node:test";
import { setTimeout as wait } from "node:timers/promises";
import { promisify } from "node:util";
import { startJob } from "../../cli/job/job.ts";
import { SYSTEM_CALLS } from "../../services/agents/perl.ts";
import {
  alive,
  aliveAtRelease,
  CLI,
  fieldOf,
  gone,
  hiding,
  isRoot,
  lease,
  parentOf,
  pidsOf,
  shell,
  socket,
  spread,
  started,
  top,
  until,
  WORKER,
} from "./jobbench.ts";

const MACHINES = { plain: [], bare: hiding("umount -Rl /sys/fs/cgroup") };
for (const [machine, before] of Object.entries(MACHINES)) {
  const where = machine === "bare" ? ", without cgroups" : "";
  const options = { skip: machine === "bare" && !isRoot && "needs root" };

  test(`G13: what a command leaves behind is gone before the release${where}`, options, async () => {
    const name = `left-${machine}`;
    const { child, exit, said } = await spread(name, before);
    child.stdin.end("\n");
    // One machine shows the end of the grace, and the other that a signal ends it.
    if (machine === "bare") child.kill("SIGTERM");
    assert.ok([7, 143].includes(await exit));
    assert.deepEqual(aliveAtRelease.get(name), []);
    if (machine === "bare") return;
    assert.equal(await exit, 7);
    await until("it names them", () => /has left are killed .*sleep.*--linger/.test(said()));
  });

  test(`G13: the whole job dies when leasehold's process group is killed${where}`, options, async () => {
    process.kill(-(await spread(`killed-${machine}`, before)).pid, "SIGKILL");
    await gone(`killed-${machine}`);
  });

  test(`G13: a job whose guard is killed is gone before the release${where}`, options, async () => {
    const name = `unguarded-${machine}`;
    const { guard, exit } = await spread(name, before);
    process.kill(guard, "SIGKILL");
    assert.equal(await exit, 1);
    assert.deepEqual(aliveAtRelease.get(name), []);
  });

  test(`G13: so is a job that loses both processes of its guard${where}`, options, async () => {
    const name = `bereft-${machine}`;
    const { guard, exit } = await spread(name, before);
    const relay = parentOf(guard);
    process.kill(relay, "SIGSTOP");
    for (const pid of [guard, relay]) process.kill(pid, "SIGKILL");
    assert.equal(await exit, 1);
    assert.deepEqual(aliveAtRelease.get(name), []);
  });
}

/** It has had the other disk too, and prepares a chroot. */
test("G13: a job's mount gets a warning and stays, unless the job has mounts of its own", {
  skip: !isRoot && "needs root",
}, async (t) => {
  // A disk that is mounted on the machine itself would hold back the groups of every lab (X12).
  const apart = spawn("unshare", ["--mount", "sh", "-c", "echo; read line"]);
  t.after(() => apart.kill());
  await once(apart.stdout, "data");
  const inside = ["nsenter", `--mount=/proc/${apart.pid}/ns/mnt`];
  const sh = (script: string) =>
    promisify(execFile)(inside[0]!, [...inside.slice(1), "sh", "-ec", `cd ${top}; ${script}`]);
  const table = () => readFileSync(`/proc/${apart.pid}/mounts`, "utf8");
  await sh("mkdir own; truncate -s 8M own.img; mkfs.ext4 -q own.img");
  const mounts = `cd ${top}; mount own.img own; echo ready >&2; read line`;
  const shared = lease("mounts-shared", mounts, inside);
  await until("its warning", () => /have mounted a disk.*unshare --mount/.test(shared.said()));
  shared.child.stdin.end();
  assert.equal(await shared.exit, 1);
  assert.ok(table().includes(`${top}/own ext4 rw,`), "another program may rely on it");
  await sh("umount own");

  const own = lease("mounts-own", `exec unshare --mount --propagation slave sh -ec '${mounts}'`, inside);
  await until("its mount", () => /ready/.test(own.said()));
  const device = (await sh("losetup --noheadings --output NAME --associated own.img")).stdout.trim();
  const isMounted = () => existsSync(device.replace("/dev", "/sys/fs/ext4"));
  assert.ok(isMounted());
  own.child.stdin.end();
  await own.exit;
  assert.ok(!isMounted());
  assert.doesNotMatch(own.said(), /have mounted/);
});

test("a lease is released although the terminal is gone", async () => {
  const job = `trap '' HUP; (setsid ${WORKER} &); until [ -e ${top}/closed ]; do sleep 0.1; done`;
  writeFileSync(`${top}/hangup`, job);
  const line = `setsid -w ${top}/leasehold lease hangup -- sh ${top}/hangup`;
  const terminal = spawn("script", ["-qc", line, "/dev/null"], { stdio: ["pipe", "ignore", "ignore"] });
  await until("the job runs", () => alive("hangup").length === 1);
  terminal.kill("SIGKILL");
  await once(terminal, "exit");
  writeFileSync(`${top}/closed`, "");
  await until("the release", () => aliveAtRelease.has("hangup"));
});

test("G13: a daemon that a job leaves in a container is gone before the release", {
  skip: !isRoot && "needs root",
}, async () => {
  const container = spawn("unshare", ["--pid", "--kill-child", "sleep", "60"], { stdio: "ignore" });
  started.push(container);
  const first = (): string => readFileSync(`/proc/${container.pid}/task/${container.pid}/children`, "utf8");
  await until("the container runs", () => first() !== "");
  // As lxc-attach does, it also leaves the job's cgroup. The shared /proc tells its pid outside.
  const daemon = `read pid rest < /proc/self/stat; : > ${top}/$LEASEHOLD_LEASE.$pid; exec sleep 60`;
  for (const end of ["exit", "SIGKILL"] as const) {
    const name = `attached-${end}`;
    // Each run has only one form of the tag.
    const erase = end === "exit" ? "ulimit -m unlimited" : "echo 1000 > /proc/self/timerslack_ns";
    const script = `${erase}; nsenter -p -t ${first().trim()} sh -c '(${daemon}) &'; read line; true`;
    const run = lease(name, script, MACHINES.bare);
    await until("the daemon runs", () => alive(name).length === 1);
    if (end === "exit") run.child.stdin.end();
    else run.child.kill(end);
    await run.exit;
    await gone(name);
    if (end === "exit") assert.deepEqual(aliveAtRelease.get(name), []);
    if (end === "exit") await until("it names it", () => /has left are killed .*sleep/.test(run.said()));
  }
});

test("G13: the whole job dies while leasehold's process group is stopped", async () => {
  const { pid, exit, said } = await spread("short");
  process.kill(-pid, "SIGSTOP");
  await gone("short");
  process.kill(-pid, "SIGCONT");
  assert.equal(await exit, 1);
  await until("it says why", () => /the lease was lost/.test(said()));
});

test("G13: so it does if leasehold and its guard are stopped", async () => {
  const { pid, guard } = await spread("short-guard");
  for (const each of [pid, guard]) process.kill(each, "SIGSTOP");
  await gone("short-guard");
});

test("G13: a guard without precedence kills early among busy workers", async () => {
  const workers = "for i in 1 2 3 4 5 6; do timeout 20 sh -c 'while :; do :; done' & done; wait";
  // With this margin, the early kill is due at once.
  const script = `import { startJob } from "${new URL("../../cli/job/job.js", import.meta.url)}";
    const { ended } = startJob({
      command: ["sh", "-c", process.argv[1]], variables: {}, ofGuard: { EARLIER: "700000" }, timeLeft: () => 600000,
      onConfined() {}, onLeftovers() {},
    });
    console.log((await ended).atDeadline);`;
  const processor = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync("/proc/self/status", "utf8"))![1]!;
  const plain = isRoot ? ["setpriv", "--bounding-set=-sys_nice"] : [];
  const words = ["-c", processor, ...plain, process.execPath, "--input-type=module", "-e", script, workers];
  assert.equal((await promisify(execFile)("taskset", words)).stdout, "true\n");
});

test("the exit code is kept if the job ends while its guard waits for an answer", async () => {
  let questions = 0;
  const unheard = () => {};
  const { ended } = startJob({
    command: ["sh", "-c", `until [ -e ${top}/asked ]; do sleep 0.05; done; exit 7`],
    variables: {},
    timeLeft() {
      if (++questions === 2) spawnSync("sh", ["-c", `: >${top}/asked; sleep 1`]);
      return 20_000;
    },
    onWeakGuard: unheard,
    onLeftovers: unheard,
    onSurvivors: unheard,
    onConfined: unheard,
  });
  assert.equal((await ended).code, 7);
});

test("signals reach the command's process group, and the exit codes are a shell's", async () => {
  const signals = { SIGTERM: 143, SIGINT: 130, SIGHUP: 129, SIGQUIT: 131 };
  const signalled = Object.entries(signals).map(async ([signal, code]) => {
    const { pid, exit } = lease(signal, `ulimit -c 0; trap : TERM INT HUP QUIT; ${WORKER}`);
    await until("it runs", () => alive(signal).length === 1);
    process.kill(pid, signal);
    assert.equal(await exit, code);
  });
  const absent = spawn(process.execPath, [CLI, "--socket", socket, "lease", "absent", "--", "/absent"]);
  assert.deepEqual(await once(absent, "exit"), [127, null]);
  await Promise.all(signalled);
});

test("work that a command leaves behind can finish under the lease", async () => {
  const late = "(while kill -0 $$ 2>&-; do sleep 0.05; done; sleep 0.2; echo finished) &";
  assert.equal(await shell(`./leasehold lease late --wait 0 --linger -- sh -c '${late}'`), "finished\n");
});

test("G13: the wait for the rest of a job ends at a signal, and at the deadline", async () => {
  const ends = { lingering: ["TERM", 143], "short-lingering": ["STOP", 1] } as const;
  const waits = Object.entries(ends).map(async ([name, [signal, code]]) => {
    const rest = `(while kill -0 $$ 2>&-; do sleep 0.05; done; exec ${WORKER}) &`;
    const child = spawn(`${top}/leasehold`, ["lease", name, "--linger", "--", "sh", "-c", rest]);
    started.push(child);
    const exit = once(child, "exit");
    await until("only the rest runs", () => alive(name).length === 1);
    child.kill(`SIG${signal}`);
    await gone(name);
    child.kill("SIGCONT");
    assert.deepEqual(await exit, [code, null]);
  });
  await Promise.all(waits);
});

test("under nohup, a hangup ends neither leasehold nor its job", async () => {
  const job = "kill -HUP $(cat hangup) $$; sleep 0.3; echo finished";
  const script = `echo $$ >hangup; exec nohup ./leasehold lease hangup -- sh -c '${job}'`;
  assert.equal(await shell(script), "finished\n");
});

test("the command that npm links passes on the same", async () => {
  const linked = `ln -sf ${CLI} linked; PATH=${dirname(process.execPath)}:$PATH`;
  const job = "kill -HUP $$; ls /proc/$$/fd >&3 & wait";
  const under = (first: string): Promise<string> => shell(`${linked}; nohup ${first} sh -c '${job}' 3>&1`);
  assert.equal(await under(`sh ./linked --socket ${socket} lease linked --`), await under("env"));
});

test("G13: the guard names and kills a process that /proc hides from its user", {
  skip: !isRoot,
}, async () => {
  const hidden = [
    ...hiding("umount -Rl /sys/fs/cgroup; mount -t proc -o hidepid=2 proc /proc"),
    ..."setpriv --regid=65534 --clear-groups --bounding-set=-all --inh-caps=-all".split(" "),
  ];
  const undumpable = `syscall(${SYSTEM_CALLS.prctl}, 4, 0); open(F, ">${top}/hidden.$$"); sleep 60`;
  const { pid, said, exit } = lease("hidden", `setsid perl -e '${undumpable}' & read line`, hidden);
  await until("it runs", () => alive("hidden").length === 1);
  process.kill(pid, "SIGTERM");
  await gone("hidden");
  await exit;
  assert.match(said(), new RegExp(`killed \\(${pidsOf("hidden")[0]}\\)`));
});

test("a job gets its caller's bytes and descriptors, and nothing else", async () => {
  const job = `'printf "%s\\n" "$V" "$@" "$LEASEHOLD_INHERITED"; ls /proc/$$/fd; cat <&4 >&3'`;
  const under = (first: string): Promise<string> =>
    shell(`V=$'\\xe4' ${first} bash -c ${job} - $'M\\xfcller' '' $'M\\xf6ller' 3>&1 4<<<four 10<&0 12<&0`);
  assert.equal(await under("./leasehold lease bytes --"), await under("env"));
});

test("a job gets the variables that a shell would drop", async () => {
  const script =
    "f() { echo called; }; export -f f; env a.b=1 ./leasehold lease odd -- bash -c 'f; printenv a.b'";
  assert.equal(await shell(script), "called\n1\n");
});

test("a job gets its caller's limit of open files", async () => {
  assert.equal(await shell("ulimit -Sn 777; ./leasehold lease files -- sh -c 'ulimit -n'"), "777\n");
});

test("at its exit, leasehold leaves the terminal as its neighbour in the pipeline has set it", async () => {
  const neighbour = "read line; stty -echo </dev/tty; : >prompted; cat; stty -a </dev/tty";
  const job = "echo; until [ -e prompted ]; do sleep 0.1; done";
  writeFileSync(`${top}/prompt`, `{ ./leasehold lease prompt -- sh -c '${job}'; echo; } | { ${neighbour}; }`);
  assert.match(await shell("script -qec 'sh prompt' /dev/null </dev/null"), / -echo /);
});

test("NODE_OPTIONS is the job's alone", async () => {
  const script = "NODE_OPTIONS='-r dotenv/config' ./leasehold lease node -- printenv NODE_OPTIONS";
  assert.equal(await shell(script), "-r dotenv/config\n");
});

test("a pipe that leasehold has written to stays blocking for its other writers", async () => {
  const job = `perl -MFcntl -e 'print "blocking\\n" if !(fcntl(STDOUT, F_GETFL, 0) & O_NONBLOCK)'`;
  const holder =
    "./leasehold lease pipe --json -- sh -c 'exec >&- 2>&-; : >begun; until [ -e seen ]; do sleep 0.1; done'";
  const script = `{ ${holder} & until [ -e begun ]; do sleep 0.1; done; ${job}; : >seen; wait; } 2>&1 | cat`;
  assert.match(await shell(script), /blocking/);
});

test("after a signal, the worker under a script can clean up", async () => {
  const worker = `trap "sleep 0.3; : >${top}/cleaned; exit" TERM; : >${top}/cleaning.$$; sleep 60 & wait`;
  const { pid, exit } = lease("cleaning", `sh -c '${worker}'; true`);
  await until("it runs", () => alive("cleaning").length === 1);
  process.kill(pid, "SIGTERM");
  assert.deepEqual([await exit, existsSync(`${top}/cleaned`)], [143, true]);
});

test("a signal that systemd sends to the whole unit is not passed on as well", async () => {
  const traps = `trap "echo TERM >>${top}/heard" TERM; trap "echo HUP >>${top}/heard; exit" HUP`;
  const asMain = ["sh", "-c", 'SYSTEMD_EXEC_PID=$$ exec "$@"', "-"];
  const script = `${traps}; : >${top}/unit.$$; for i in $(seq 600); do sleep 0.1; done`;
  const { pid, exit } = lease("unit", script, asMain);
  await until("it runs", () => alive("unit").length === 1);
  const relay = parentOf(parentOf(alive("unit")[0]!));
  for (const each of [relay, pid]) process.kill(each, "SIGTERM");
  await wait(200);
  process.kill(pid, "SIGHUP");
  await exit;
  assert.equal(readFileSync(`${top}/heard`, "utf8"), "HUP\n");
});

test("without --, no option of the command is taken in silence", async () => {
  assert.match(
    await shell("./leasehold lease a echo -h db 2>&1; echo $?"),
    /-h is not passed to echo.*\n2\n$/,
  );
  assert.match(await shell("./leasehold lease a echo --wait 5s hi 2>&1"), /--wait is not passed.*\nhi\n$/);
  assert.equal(await shell("./leasehold lease --ttl 5s a echo hi 2>&1"), "hi\n");
});

test("G13: without Perl, the command's process group dies with leasehold", { skip: !isRoot }, async () => {
  const withoutPerl = hiding("for each in $(which -a perl); do mount --bind /dev/null $each; done");
  const { pid, said } = lease("portable", `${WORKER} & wait`, withoutPerl);
  await until("it runs", () => alive("portable").length === 1 && /only the command's process/.test(said()));
  process.kill(pid, "SIGKILL");
  await gone("portable");
  assert.equal(
    await lease("portable-code", "[ $LEASEHOLD_LEASE = portable-code ] && exit 13", withoutPerl).exit,
    13,
  );
});

test("a job uses its terminal", { skip: !existsSync("/usr/bin/script") && "needs script" }, async () => {
  const shell = spawn("script", ["-qc", "bash --norc --noediting -i", "/dev/null"]);
  started.push(shell);
  let screen = "";
  shell.stdout.on("data", (text) => (screen += text));
  const type = (keys: string, shown: RegExp): Promise<void> => {
    shell.stdin.write(keys);
    return until(`${shown}`, () => shown.test(screen));
  };
  const program = `$| = 1; $SIG{INT} = sub { print "interrupt-", ++$n, "\\n" }; $SIG{TERM} = sub { exit 20 + $n };
    open(T, "</dev/tty") or die; print "pid-$$-\\n"; print "read-$_" while <T>`;
  const command = `${process.execPath} ${CLI} --socket ${socket} lease terminal -- perl -e '${program}'`;
  await type(`set -o pipefail; ${command} | (trap '' INT; cat)\n`, /pid-\d+-/);
  const job = Number(/pid-(\d+)-/.exec(screen)?.[1]);
  await type("one\n", /read-one/);
  await type("\x03", /interrupt-1/);
  await type("\x1a", /Stopped/);
  await until("the job has stopped too", () => fieldOf(job, 0) === "T");
  await type("fg; echo code-$?\ntwo\n", /read-two/);
  process.kill(parentOf(parentOf(parentOf(job))), "SIGTERM");
  await type("", /code-\d+/);
  assert.match(screen, /code-21/, "Ctrl-C arrives once, and a signal to leasehold alone is passed on");
  const waiter = `${process.execPath} ${CLI} --socket ${socket} lease awaited -- true`;
  await type(`bash -c '${waiter}; echo next-$?'\n`, /awaited is held/);
  await type("\x03", /interrupted while waiting/);
  await type("echo ended-$?\n", /ended-\d+/);
  assert.doesNotMatch(screen, /next-\d/, "Ctrl-C during the wait ends the script");
});
