/** Finds the `mount` commands that this machine runs at boot: in enabled units and scripts, rc.local and cron (X5). */
import { readFileSync, statSync } from "node:fs";
import { basename } from "node:path";
import { isReserved } from "../reserved.ts";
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

function withScripts(lines: readonly string[] | null): string {
  const text = (lines ?? []).join("\n");
  const scripts = (text.match(OWN_SCRIPTS) ?? []).map(textIn).filter((each) => /^#!.*sh\b/.test(each));
  return [text, ...scripts].join("\n");
}

/** Members are left out, because they start only under a lease. */
function bootJobs(etc: string): (readonly [file: string, text: string])[] {
  const filesIn = (folder: string): string[] => namesIn(folder).map((name) => `${folder}/${name}`);
  const units = enabledUnits(etc).filter((file) => file.endsWith(".service") && !isReserved(basename(file)));
  const scripts = ["S", "3", "5"]
    .flatMap((level) => filesIn(`${etc}/rc${level}.d`))
    .filter((file) => /\/S\d\d[^/]*$/.test(file) && !isReserved(`${basename(file, ".sh").slice(3)}.service`));
  const tables = [`${etc}/crontab`, ...filesIn(`${etc}/cron.d`), `${etc}/../var/spool/cron/crontabs/root`];
  return [
    ...units.map(
      (file) => [file, withScripts(textIn(file).match(/(?<=^ExecStart\w*=[-+!:]*)[\w/].*/gm))] as const,
    ),
    ...tables.map(
      (file) =>
        [file, withScripts(textIn(file).match(/(?<=^@reboot\s+(root\s+)?)(?!root\s)\S.*/gm))] as const,
    ),
    ...scripts.map((file) => [file, textIn(file)] as const),
    [`${etc}/rc.local`, withScripts([textIn(`${etc}/rc.local`)])],
  ];
}

export function mountsOfBootJobs(etc: string): { file: string; what: string; where: string }[] {
  return bootJobs(etc).flatMap(([file, text]) =>
    (/mount/i.test(text) ? diskMountsIn(text) : []).flatMap((call) => {
      const [what, where = what] = call.slice(1).filter((word) => /^(\/|(PART)?(LABEL|UUID)=)/.test(word));
      return what === undefined || where === undefined ? [] : { file, what, where };
    }),
  );
}
