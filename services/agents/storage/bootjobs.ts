/** Finds the `mount` commands that this machine runs by itself: in units and init scripts, rc.local and cron (X5). */
import { existsSync, readFileSync, statSync } from "node:fs";
import { basename } from "node:path";
import { needsPermit } from "../reserved.ts";
import { enabledUnits, namesIn } from "./kernelfiles.ts";
import { localPathOf } from "./localfiles.ts";
import { listMounts } from "./mounts.ts";
import { diskMountsIn, MOUNTS_ALL } from "./selfmounts.ts";

export interface BootJob {
  readonly file: string;
  /** The unit that runs it. Null for cron's `@reboot`. */
  readonly unit: string | null;
  /** Otherwise a timer or another unit may start it. */
  readonly isEnabled: boolean;
  /** The boot may require it. */
  readonly isEarly?: boolean;
  readonly mounts: readonly { readonly what: string; readonly where: string }[];
  /** It runs `mount -a`, and is no package's. */
  readonly mountsAll: boolean;
}

type Written = Pick<BootJob, "file" | "unit" | "isEnabled" | "isEarly"> & { readonly text: string };

const TEXT_MAX = 1 << 16;
const PATHS = /(?<=^|[\s=+"'-])\/[\w./-]+/gm;
/** cron passes over other names, such as `san.bak`. */
const CRON_TABLE = /\/[\w-]+$/;
const AFTER_EXIT = /^exit 0\s*$(?![\s\S]*^\s*(fi|esac|done|\})\s*$)[\s\S]*/m;

/** Nothing unless the file has a bit of `mode`. */
function textIn(file: string, mode = 0o777): string {
  try {
    const found = statSync(file, { throwIfNoEntry: false });
    return found?.isFile() && found.mode & mode && found.size <= TEXT_MAX ? readFileSync(file, "utf8") : "";
  } catch {
    return "";
  }
}

const programIn = (file: string): string => textIn(file, 0o111).replace(AFTER_EXIT, "");
const isAlias = (file: string): boolean => basename(localPathOf(file) ?? file) !== basename(file);
const filesIn = (folder: string): string[] => namesIn(folder).map((name) => `${folder}/${name}`);

function startsIn(files: readonly string[]): string {
  const text = files
    .map((file) => textIn(file))
    .join("\n")
    .replaceAll("\\\n", " ");
  const lines = [...text.matchAll(/^\s*(ExecStart\w*) *= *[-+!:]*(.*)/gm)];
  // An empty value resets the list.
  const inForce = lines.filter(
    ([, key], i) => !lines.slice(i).some((later) => later[1] === key && later[2] === ""),
  );
  return [...(text.match(/(?<=^Environment="?)\w[^"\n]*/gm) ?? []), ...inForce.map((line) => line[2])].join(
    "\n",
  );
}

/** Those that are enabled, and those that somebody has written or changed here. */
function unitJobs(etc: string): Written[] {
  const own = `${etc}/systemd/system`;
  const enabled = new Map(enabledUnits(etc).map((link) => [basename(link), link]));
  const names = new Set([...enabled.keys(), ...namesIn(own).map((name) => name.replace(/\.d$/, ""))]);
  return [...names]
    .filter((unit) => unit.endsWith(".service") && (enabled.has(unit) || !isAlias(`${own}/${unit}`)))
    .map((unit) => {
      const packaged = enabled.get(unit) ?? `${etc}/../lib/systemd/system/${unit}`;
      const file = existsSync(`${own}/${unit}`) ? `${own}/${unit}` : packaged;
      const dropIns = filesIn(`${own}/${unit}.d`).filter((each) => each.endsWith(".conf"));
      const isEarly = /^DefaultDependencies *= *(no|false|off|0)/im.test(textIn(file));
      return { file, unit, isEarly, isEnabled: enabled.has(unit), text: startsIn([file, ...dropIns.sort()]) };
    })
    .filter(({ unit }) => !["rc-local.service", "leaseholdd.service"].includes(unit));
}

function writtenJobs(etc: string): Written[] {
  const scripts = ["S", "3", "5"]
    .flatMap((level) => filesIn(`${etc}/rc${level}.d`))
    .filter((file) => /\/S\d\d[^/]*$/.test(file));
  const tables = [`${etc}/crontab`, ...filesIn(`${etc}/cron.d`), `${etc}/../var/spool/cron/crontabs/root`];
  const atReboot = (file: string) => textIn(file).match(/(?<=^@reboot\s+(root\s+)?)(?!root\s)\S.*/gm) ?? [];
  const job = (file: string, unit: string | null, text = programIn(file)) => ({
    file,
    unit,
    text,
    isEnabled: true,
  });
  return [
    ...unitJobs(etc),
    ...tables
      .filter((file) => CRON_TABLE.test(file))
      .map((file) => job(file, null, atReboot(file).join("\n"))),
    ...scripts.map((file) => job(file, `${basename(file, ".sh").slice(3)}.service`)),
    job(`${etc}/rc.local`, "rc-local.service"),
  ];
}

const isHandWritten = ({ file, unit }: Omit<Written, "text">, etc: string): boolean =>
  unit === null ||
  unit === "rc-local.service" ||
  (file === `${etc}/systemd/system/${unit}` && !existsSync(`${etc}/../lib/systemd/system/${unit}`));

/** The jobs that mount a disk. Members are left out, because they start only under a lease. */
export function bootJobs(etc: string): BootJob[] {
  const [table, scripts] = [listMounts(), new Map<string, string>()];
  const scriptAt = (path: string): string => {
    const text = scripts.get(path) ?? textIn(localPathOf(path, table) ?? "");
    scripts.set(path, /^#!.*sh\b/.test(text) || path.endsWith(".sh") ? text : "");
    return scripts.get(path)!;
  };
  return writtenJobs(etc).flatMap(({ text, ...job }) => {
    // Init scripts name hundreds of files.
    const named = /\/rc.\.d\//.test(job.file) ? [] : (text.replace(/^\s*#.*/gm, "").match(PATHS) ?? []);
    const whole = [text, ...named.map(scriptAt)].join("\n");
    if (!/mount/i.test(whole) || (job.unit !== null && needsPermit(job.unit))) return [];
    const calls = diskMountsIn(withValues(whole));
    const mounts = calls.flatMap((call) => {
      const words = call
        .slice(1)
        .join(" ")
        .replace(/(^| )-L /, " LABEL=")
        .replace(/(^| )-U /, " UUID=")
        .split(" ");
      const [what, where = what] = words.filter((word) => /^(\/|(PART)?(LABEL|UUID)=)/.test(word));
      return what === undefined || where === undefined ? [] : { what, where };
    });
    // open-iscsi has it in a branch for another init, and attaches the disks.
    const mountsAll = isHandWritten(job, etc) && calls.flat().some((word) => MOUNTS_ALL.test(word));
    return mountsAll || mounts.length > 0 ? { ...job, mounts, mountsAll } : [];
  });
}

/** Scripts often name the disk once, in a variable. */
function withValues(text: string): string {
  const assignments = text.matchAll(/(?<=^|[\s;])(\w+)=["']?([\w./:=-]+)["']?(?=$|[\s;])/gm);
  const values = new Map([...assignments].map(([, name, value]) => [name, value]));
  return text.replace(/\$\{(\w+)\}|\$(\w+)/g, (word, braced, bare) => values.get(braced ?? bare) ?? word);
}
