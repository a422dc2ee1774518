/** Takes back the jobs that a member has queued with atd, which would run them after a move or a boot too (G14). */

import { readdir, rename, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Millis } from "../../../consensus/core/types.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { headOf } from "./texts.ts";

/** Of Debian, Red Hat and SUSE. */
const SPOOLS = ["/var/spool/cron/atjobs", "/var/spool/at", "/var/spool/atjobs"];
/** The queue, the number and the time. */
const JOB = /^[a-zA-Z][\da-f]{13}$/;
/** The dates of files lag by this much. */
const TICK_MS: Millis = 10;

/** Pure. */
export const queuesJob = ([program = "", ...words]: readonly string[]): boolean =>
  /(^|\/)at$/.test(program) && words.length > 0 && !words.some((word) => /^-[lcdrVh]$/.test(word));

/**
 * Renames the member's jobs since that time of the boot-time clock, so that atd passes them over, and returns their
 * new paths. A job has its caller's variables. If `sudo` has dropped those, only its date tells, so none is deleted.
 */
export async function holdJobsOf(member: string, since: Millis, spools = SPOOLS): Promise<string[]> {
  const from = Date.now() - (bootNow() - since) - TICK_MS;
  const jobs: { spool: string; name: string; owner: string | undefined }[] = [];
  for (const spool of spools)
    for (const name of (await readdir(spool).catch(() => [])).filter((each) => JOB.test(each))) {
      const file = join(spool, name);
      // One that has gone has begun, and counts as a process.
      if (((await stat(file).catch(() => null))?.mtimeMs ?? 0) < from) continue;
      const text = await headOf(file).catch(() => "");
      jobs.push({ spool, name, owner: /^LEASEHOLD_MEMBER=([^;]*);/m.exec(text)?.[1]?.replaceAll("\\", "") });
    }
  const sought = jobs.some(({ owner }) => owner === member) ? member : undefined;
  const held = jobs
    .filter(({ owner }) => owner === sought)
    .map(({ spool, name }) => {
      const to = join(spool, `.held-${name}`);
      return rename(join(spool, name), to).then(
        () => to,
        () => [],
      );
    });
  return (await Promise.all(held)).flat();
}
