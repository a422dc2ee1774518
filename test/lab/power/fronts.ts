/** Real protocols in front of the lab's switch (`../switch.ts`): a BMC for one outlet, or a WTI for all. */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { inside, run, until } from "../shell.ts";
import type { WtiFront } from "./wtimain.ts";

export interface Front extends Omit<WtiFront, "outlets"> {
  /** Absent: this process's network namespace. */
  readonly namespace?: string;
}

export const BMC_USER = "fencer";

/** ipmi_sim calls it with "get power" or "set power 0". Perl starts in a tenth of the time of Node.js. */
const chassisScript = (socket: string, outlet: number): string => `#!/usr/bin/perl
use Socket;
my ($verb, $what, $value) = @ARGV;
exit 1 unless $what eq "power";
alarm 3;
socket(S, PF_UNIX, SOCK_STREAM, 0) && connect(S, sockaddr_un('${socket}')) or exit 1;
syswrite(S, ($verb eq "get" ? "status" : $value ? "on" : "off") . " ${outlet}\\n");
my $answer = <S>;
exit 1 unless $answer =~ /^(on|off|ok)$/;
print "power:", ($1 eq "on" ? 1 : 0), "\\n" if $verb eq "get";
`;

/** Debian's ipmi_sim. */
export function startBmc(front: Front, outlet: number): Promise<ChildProcess> {
  const folder = mkdtempSync(join(dirname(front.socket), "bmc-"));
  const file = (name: string, lines: readonly string[]): string => {
    writeFileSync(join(folder, name), `${lines.join("\n")}\n`, { mode: 0o700 });
    return join(folder, name);
  };
  const settings = file("lan.conf", [
    'name "bmc"',
    "set_working_mc 0x20",
    "startlan 1",
    `addr ${front.host} ${front.port}`,
    "priv_limit admin",
    ...["callback", "user", "operator", "admin"].map((role) => `allowed_auths_${role} md5`),
    `guid ${String(outlet).padStart(32, "a")}`,
    "endlan",
    `chassis_control "${file("chassis", [chassisScript(front.socket, outlet)])}"`,
    `user 2 true "${BMC_USER}" "${readFileSync(front.passwordFile, "utf8").trim()}" admin 30 md5`,
  ]);
  const commands = file("bmc.emu", [
    "mc_setbmc 0x20",
    "mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02",
    "mc_enable 0x20",
  ]);
  return listening(front, "--udp", ["ipmi_sim", "-n", "-c", settings, "-f", commands, "-s", folder]);
}

export function startWtiFront(front: Front, outlets: readonly string[]): Promise<ChildProcess> {
  const script = fileURLToPath(new URL("./wtimain.js", import.meta.url));
  return listening(front, "--tcp", [process.execPath, script, JSON.stringify({ ...front, outlets })]);
}

/** The process ends with this one at the latest. */
async function listening(
  { namespace, host, port }: Front,
  protocol: string,
  command: string[],
): Promise<ChildProcess> {
  const there = (argv: string[]): string[] => (namespace === undefined ? argv : inside(namespace, argv));
  const child = spawn("setpriv", ["--pdeathsig", "KILL", ...there(command)], {
    stdio: ["ignore", "ignore", "inherit"],
  });
  child.unref();
  await until(`${command[0]} to listen`, 60_000, 50, async () => {
    if (child.exitCode !== null) throw new Error(`${command[0]} has ended; is it installed?`);
    return (await run(there(["ss", "-Hln", protocol, "src", `${host}:${port}`]))).trim() || null;
  });
  return child;
}
