/**
 * A machine with the interfaces eth0, eth1 and eth2 on one switch, and real polling without a daemon. The
 * process must have a network namespace of its own. The switch, which is also the router, has another.
 */
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { openPolledInterfaces, type PolledInterfaces } from "../../daemon/interfaces/threadside.ts";
import { createAnnouncer } from "../../network/announce.ts";
import type { NetworkInterface, PolledLink } from "../../network/port.ts";
import type { Host } from "../../network/standby/types.ts";
import { run, until } from "../lab/shell.ts";

/** How eth$i is made from the cable's ends near$i and far$i, and which port the switch gets. */
const KINDS: Readonly<Record<string, { readonly near: string; readonly far?: string }>> = {
  veth: { near: "link set near$i name eth$i" },
  bridge: { near: "link add eth$i type bridge forward_delay 0\nlink set near$i master eth$i up" },
  bond: { near: "link add eth$i type bond mode active-backup miimon 50\nlink set near$i master eth$i" },
  VLAN: {
    near: "link set near$i up\nlink add eth$i link near$i type vlan id 30",
    far: "link add port$i link far$i type vlan id 30",
  },
};

/** A run with a rule switched off expects to wait in vain, and sets a shorter time. */
const PATIENCE_MS = Number(process.env.PATIENCE_MS ?? 60_000);

export const ip = (lines: string): Promise<string> => run(["ip", "-batch", "-"], { input: `${lines}\n` });
const forAll = (lines: string): string => ["0", "1", "2"].map((i) => lines.replaceAll("$i", i)).join("\n");

export class SwitchBench {
  readonly log: string[] = [];
  links: readonly PolledLink[] = [];
  /** While set, a switch waits here for the test to run its steps. */
  held: Generator<void>[] | null = null;
  /** The switch's port for eth0. */
  port = "far0";
  readonly #far = spawn("unshare", ["--net", "sh", "-c", "echo; exec cat"], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  readonly #runtime = mkdtempSync(join(tmpdir(), "leasehold-switch-"));
  readonly #announcer = createAnnouncer();
  #polled: PolledInterfaces | null = null;

  async wire(kind: string): Promise<void> {
    const { near, far } = KINDS[kind]!;
    const port = far === undefined ? "far" : "port";
    this.port = `${port}0`;
    await once(this.#far.stdout, "data");
    await run(["sh", "-c", "echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad"]);
    await ip(
      forAll(`link add near$i type veth peer name far$i netns ${this.#far.pid}\n${near}\nlink set eth$i up`),
    );
    await ip("link set lo up");
    // A port that has left the bridge must not answer for the router.
    await run(this.outside(["sh", "-c", "echo 1 > /proc/sys/net/ipv4/conf/all/arp_ignore"]));
    await this.far(`link add lan up address 02:00:00:00:00:fe type bridge forward_delay 0 mcast_snooping 0
      address add 10.0.0.254/24 dev lan
      address add fd00::fe/64 dev lan nodad
      ${forAll(`link set far$i up\n${far ?? ""}\nlink set ${port}$i master lan up`)}`);
  }

  far(lines: string): Promise<string> {
    return run(this.outside(["ip", "-batch", "-"]), { input: `${lines}\n` });
  }

  outside(command: readonly string[]): string[] {
    return ["nsenter", `--net=/proc/${this.#far.pid}/ns/net`, "--", ...command];
  }

  /** Starts the polling, in place of an earlier one. */
  start(cards: readonly NetworkInterface[], hosts: readonly Host[] = [], suspects: string[] = []): void {
    this.#polled?.close();
    const polled = openPolledInterfaces({
      node: "alpha",
      runtime: this.#runtime,
      cards,
      inOrder: (work) => void (this.held?.push(work) ?? setImmediate(() => [...work])),
      announce: (iface, address) => this.#announcer.announce(iface, address),
      onSwitched: () => {},
      report: ({ links }) => {
        this.links = links;
      },
      log: (_, text) => void this.log.push(text),
    });
    this.#polled = polled;
    polled.poll({ downAfter: 200, hosts, suspects, unheard: [] }, "bench", [
      { id: 1, secret: randomBytes(32) },
    ]);
  }

  async until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    await until(what, PATIENCE_MS, 20, async () => ((await holds()) ? true : null)).catch((error: Error) => {
      throw new Error([error.message, JSON.stringify(this.links), ...this.log].join("\n"));
    });
  }

  /** Waits for a line of the log, and takes it out. */
  async logged(pattern: RegExp): Promise<void> {
    await this.until(`the log to say ${pattern}`, () => this.log.some((line) => pattern.test(line)));
    this.log.splice(
      this.log.findIndex((line) => pattern.test(line)),
      1,
    );
  }

  async close(): Promise<void> {
    this.#polled?.close();
    this.#announcer.close();
    const links = (await ip("link show")).match(/(?<=^\d+: )(eth|near)\d/gm) ?? [];
    await ip(`${links.map((name) => `link set ${name} group 7`).join("\n")}\nlink del group 7`);
    this.#far.stdin.end();
    rmSync(this.#runtime, { recursive: true });
  }
}
