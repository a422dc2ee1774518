/** Units without a process, whose commands the files in /run steer. */
import { machine } from "./machine.ts";

export const EXPORT = `[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c '[ ! -e /run/unstartable ] && rm -f /run/closing /run/closed'
ExecStop=/bin/sh -c ': > /run/closing; sleep $$(cat /run/pause); [ ! -e /run/busy ] && : > /run/closed'
`;

/** As Debian has the NFS server: the kernel does the work, beside a helper. */
const HELPED = `[Unit]\nRequires=helper.service\nAfter=helper.service\n${EXPORT}`;
const HELPER = "[Unit]\nBindsTo=helped.service\n[Service]\nExecStart=/bin/sleep 1000\nKillSignal=SIGCONT\n";

/** The daemon's record of which units have no process. */
export const judged = (): Promise<string> => machine.run(["cat", "/run/leasehold-test/group.unit.runs"]);

export async function prepare(commands: string): Promise<void> {
  const units = { exported: EXPORT, helped: HELPED, helper: HELPER };
  for (const [name, text] of Object.entries(units))
    await machine.write(`/etc/systemd/system/${name}.service`, text);
  await machine.run(["sh", "-ec", `cd /run; rm -f busy unstartable; echo 0 > pause; ${commands}`]);
}

/** Leaves the runtime folder as 0.5.0 would. */
export const FORGET = "cd /run/leasehold-test; rm -f *.runs *.lapsed";
