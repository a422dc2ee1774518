/** NFS clients that each hold a lock, append numbered lines, sync them, and read them back from the server. */
import assert from "node:assert/strict";
import { until } from "../../lab/shell.ts";
import type { VirtualMachine } from "../machine.ts";
import { PATIENCE_MS } from "../trio.ts";

/**
 * Prints the time of each acknowledged line, and ends at the first error. perl-base has no Time::HiRes.
 * At ten lines a second, nfsd takes the server's one emulated processor from its daemon.
 */
const WRITER = String.raw`
use IO::Handle; use Fcntl qw(:DEFAULT :flock);
sub now { my $t = "\0" x 16; syscall 228, 0, $t; my ($s, $ns) = unpack "qq", $t; $s * 1000 + int($ns / 1e6) }
my $file = shift;
$| = 1;
open my $out, ">", $file or die "open: $!";
flock $out, LOCK_EX or die "lock: $!";
for (my $n = 1; !-e "/run/enough"; $n++) {
  my $line = sprintf "%08d\n", $n;
  syswrite($out, $line) == 9 && $out->sync or die "write: $!";
  sysopen my $in, $file, O_RDONLY | O_DIRECT or die "open: $!";
  sysseek $in, 9 * ($n - 1), 0;
  sysread $in, my $got, 9;
  $got eq $line or die "read $got for $line: $!";
  print now(), "\n";
  select undef, undef, undef, -e "/run/resting" ? 1 : 0.5;
}
close $out or die "close: $!"`;

export const TYPES = ["xfs", "ext4"] as const;
export const FOLDERS = { xfs: "/srv/data", ext4: "/srv/home" } as const;
const WRITERS = TYPES.flatMap((type) =>
  ["3", "4.2"].map((version) => ({ name: `${type}-v${version}`, version, folder: FOLDERS[type] })),
);

/** In milliseconds. `ended` is on this machine's clock. */
export interface Pause {
  readonly writer: string;
  readonly length: number;
  readonly ended: number;
}

export class Writers {
  readonly #machine: VirtualMachine;
  #ended: Promise<unknown> = Promise.resolve();

  constructor(machine: VirtualMachine) {
    this.#machine = machine;
  }

  async start(server: string): Promise<void> {
    const mounts = WRITERS.map(
      ({ name, version, folder }) =>
        `mount --mkdir -t nfs -o hard,vers=${version} ${server}:${folder} /mnt/${name}`,
    );
    const logs = WRITERS.map(({ name }) => `/run/${name}`).join(" ");
    await this.#machine.run(["set -e", `touch /run/resting ${logs}`, "rpc.statd", ...mounts].join("\n"));
    const runs = WRITERS.map(({ name }) => `perl /run/writer /mnt/${name}/${name} >/run/${name} 2>&1 &`);
    const script = [`cat >/run/writer <<'END'${WRITER}\nEND`, ...runs, "wait"].join("\n");
    this.#ended = this.#machine.run(script, 3_600_000).catch(() => {});
    await this.#advance();
  }

  /** The longest pause of each writer, from before the fault until it writes again. */
  async during(fault: () => Promise<unknown>): Promise<Pause[]> {
    await this.#machine.run("rm -f /run/resting");
    const before = await this.#advance();
    await fault();
    const after = await this.#advance();
    const theirs = Number(await this.#machine.run(": >/run/resting; date +%s%3N"));
    const offset = Date.now() - theirs;
    return WRITERS.map(({ name }, i) => {
      const times = after[i]!.slice(before[i]!.length - 1);
      const pauses = times
        .slice(1)
        .map((at, n) => ({ writer: name, length: at - times[n]!, ended: at + offset }));
      return pauses.reduce((a, b) => (b.length > a.length ? b : a));
    });
  }

  /** Waits until the server's kernel lists the lock of each writer. */
  async locked(server: VirtualMachine): Promise<void> {
    const script = WRITERS.map(({ name, folder }) => `${folder}/${name}`).join(" ");
    const files = (await server.run(`printf '%02x:%02x:%d\\n' $(stat -c '%Hd %Ld %i' ${script})`))
      .trim()
      .split("\n");
    await until(`the locks to be reclaimed on ${server.name}`, 60_000, 1000, async () => {
      const locks = (await server.run("cat /proc/locks"))
        .split("\n")
        .filter((line) => /POSIX.*WRITE/.test(line));
      return files.every((file) => locks.some((line) => line.includes(` ${file} `))) || null;
    });
  }

  /** Ends the writers and compares the server's files with what was acknowledged. Returns the number of lines. */
  async finish(server: VirtualMachine): Promise<number> {
    await this.#machine.run(": >/run/enough");
    await this.#ended;
    const times = await this.#times();
    for (const [i, { name, folder }] of WRITERS.entries()) {
      const lines = times[i]!.map((_, n) => `${String(n + 1).padStart(8, "0")}\n`);
      assert.equal(await server.run(`cat ${folder}/${name}`), lines.join(""));
    }
    return times.flat().length;
  }

  async #times(): Promise<number[][]> {
    const said = await this.#machine.run(
      `cd /run; tail -v -n +1 ${WRITERS.map(({ name }) => name).join(" ")}`,
    );
    return said
      .split(/^==>.*\n/m)
      .slice(1)
      .map((log, i) => {
        assert.equal(/.*[^\d\n].*/.exec(log)?.[0], undefined, `${WRITERS[i]!.name}: ${log.slice(-200)}`);
        return log.match(/\d{13}/g)?.map(Number) ?? [];
      });
  }

  async #advance(): Promise<number[][]> {
    const before = await this.#times();
    return until("every client to write", PATIENCE_MS, 1500, async () => {
      const now = await this.#times();
      return now.every((times, i) => times.length > before[i]!.length + 2) ? now : null;
    });
  }
}
