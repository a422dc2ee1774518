/** Finds the `mount` commands that this machine runs at boot: in enabled units and scripts, rc.local and cron (X5). */
import { readFileSync, statSync } from "node:fs";
import { basename } from "node:path";
import { needsPermit } from "../reserved.ts";
import { enabledUnits, namesIn } from "./kernelfiles.ts";
import { diskMountsIn } from "./selfmounts.ts";

const TEXT_MAX = 1 << 16;
/** Other folders may be on a disk that hangs, and packages mount no shared disk. */
const OWN_SCRIPTS = /(?<=^|[\s=+"'-])\/(etc|root|usr\/local)\/[\w./-]+/gm;

function textIn(file: string): string {
  try {
    const found = statSync(file, { throwIfNoEntry: false });
    return found?.isFile() && found.size <= TEXT_MAX ? readFileSync(file, "utf8") : "";
  } catch {
    return "";
  }
}

const filesIn = (folder: string): string[] => namesIn(folder).map((name) => `${folder}/${name}`);

function withScripts(lines: readonly string[] | null): string {
  const text = (lines ?? []).join("\n");
  const scripts = (text.match(OWN_SCRIPTS) ?? []).map(textIn).filter((each) => /^#!.*sh\b/.test(each));
  return [text, ...scripts].join("\n");
}

/** The rest of the job still runs, because it may bring up the network. */
const NO_MOUNTS = "[Service]\nSystemCallFilter=~mount:EPERM fsopen:EPERM";
/** No filter applies to a command that begins with `+`. */
const NO_START = `AssertPathExists=!/\n${NO_MOUNTS}`;
/** cron takes this for a restart, and skips `@reboot`. A filter would reach all its jobs until the next boot. */
const NO_REBOOT_JOBS = "[Service]\nExecStartPre=touch /run/crond.reboot /run/cron.reboot";

export interface BootJob {
  readonly file: string;
  /** The units that run it, and the drop-in that keeps them from mounting. */
  readonly units: readonly string[];
  readonly rule: string;
  /** What else that drop-in prevents. */
  readonly cost: string;
}

function jobOf(file: string, unit: string, text: string) {
  return { file, text, units: [unit], rule: NO_MOUNTS, cost: "all its mounts fail" };
}

function unitJob(file: string, etc: string) {
  const dropIns = filesIn(`${etc}/systemd/system/${basename(file)}.d`).filter((each) =>
    each.endsWith(".conf"),
  );
  const text = [file, ...dropIns.sort()].map(textIn).join("\n").replaceAll("\\\n", " ");
  const lines = [...text.matchAll(/^\s*(ExecStart\w*) *= *([-+!:]*)(.*)/gm)];
  // An empty value resets the list.
  const inForce = lines.filter(
    ([, key], i) => !lines.slice(i).some((later) => later[1] === key && later[3] === ""),
  );
  const job = jobOf(file, basename(file), withScripts(inForce.map((line) => line[3]!)));
  return inForce.some((line) => line[2]!.includes("+"))
    ? { ...job, rule: NO_START, cost: "it cannot start" }
    : job;
}

function cronJob(file: string) {
  const text = withScripts(textIn(file).match(/(?<=^@reboot\s+(root\s+)?)(?!root\s)\S.*/gm));
  return {
    file,
    text,
    units: ["cron.service", "crond.service"],
    rule: NO_REBOOT_JOBS,
    cost: "no @reboot job runs",
  };
}

function bootJobs(etc: string): (BootJob & { readonly text: string })[] {
  const units = enabledUnits(etc).filter((file) => file.endsWith(".service"));
  const scripts = ["S", "3", "5"]
    .flatMap((level) => filesIn(`${etc}/rc${level}.d`))
    .filter((file) => /\/S\d\d[^/]*$/.test(file));
  const tables = [`${etc}/crontab`, ...filesIn(`${etc}/cron.d`), `${etc}/../var/spool/cron/crontabs/root`];
  return [
    ...units.map((file) => unitJob(file, etc)),
    ...tables.map(cronJob),
    ...scripts.map((file) => jobOf(file, `${basename(file, ".sh").slice(3)}.service`, textIn(file))),
    jobOf(`${etc}/rc.local`, "rc-local.service", withScripts([textIn(`${etc}/rc.local`)])),
  ];
}

/** Members are left out, because they start only under a lease. */
export function mountsOfBootJobs(etc: string): { job: BootJob; what: string; where: string }[] {
  return bootJobs(etc).flatMap(({ text, ...job }) =>
    (/mount/i.test(text) && !job.units.some(needsPermit) ? diskMountsIn(withValues(text)) : []).flatMap(
      (call) => {
        const [what, where = what] = call.slice(1).filter((word) => /^(\/|(PART)?(LABEL|UUID)=)/.test(word));
        return what === undefined || where === undefined ? [] : { job, what, where };
      },
    ),
  );
}

/** Scripts often name the disk once, in a variable. */
function withValues(text: string): string {
  const assignments = text.matchAll(/(?<=^|[\s;])(\w+)=["']?([\w./:=-]+)["']?(?=$|[\s;])/gm);
  const values = new Map([...assignments].map(([, name, value]) => [name, value]));
  return text.replace(/\$\{(\w+)\}|\$(\w+)/g, (word, braced, bare) => values.get(braced ?? bare) ?? word);
}
