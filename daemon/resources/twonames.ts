/** Finds a disk or a folder that a document has under two names, if this machine can tell (X6, X8). */

import { execFile } from "node:child_process";
import { fieldName, type Problem, type Source } from "../../configuration/yaml.ts";
import type { ClusterDocument } from "../../consensus/ledger/types.ts";
import type { RunProgram } from "../../services/agents/resources/agent.ts";
import { takenBy } from "../../services/agents/storage/samedisk.ts";
import { diskNameOf, mountedNameOf } from "../../services/disknames.ts";
import { mountsIn, type NestedMount, nestedMounts } from "../../services/nestedmounts.ts";

const LOOK_MS = 5000;

/** Does not wait for a program that hangs on a dead disk. The probes before a start decide then (X9). */
const run: RunProgram = ([program = "", ...args]) =>
  new Promise((resolve, reject) => {
    const env = { PATH: `${process.env.PATH}:/usr/sbin:/sbin` };
    const child = execFile(program, args, { env }, (error, output) => {
      clearTimeout(timer);
      resolve({ status: error === null ? 0 : 1, output, summary: "" });
    });
    const timer = setTimeout(() => {
      child.kill("SIGKILL");
      reject(new Error(`${program} did not end`));
    }, LOOK_MS);
  });

const disksIn = (document: ClusterDocument | null) =>
  (document?.groups ?? []).flatMap(({ name: group, members }, at) =>
    members.flatMap((member, index) => {
      const disk = member.type === "resource" ? diskNameOf(member) : "";
      const isMounted = member.type === "resource" && mountedNameOf(member) !== "";
      return disk === "" ? [] : { group, disk, isMounted, path: ["groups", at, "members", index] };
    }),
  );

const describeMountedTwice = (name: string, disk: string): string =>
  `${name} is the same disk or file system as ${disk} of this group; for a second place, use options: bind, ` +
  "and for subvolumes of Btrfs, one name";

/** Looks only at the disks that are new in their groups. */
export async function disksNamedTwice(
  document: ClusterDocument,
  source: Source,
  current: ClusterDocument | null,
): Promise<Problem[]> {
  const known = new Set(disksIn(current).map(({ group, disk }) => `${group} ${disk}`));
  const disks = disksIn(document);
  const earlier = disks.filter(({ group, disk }) => known.has(`${group} ${disk}`));
  const problems: Problem[] = [];
  for (const each of disks.filter((disk) => !earlier.includes(disk))) {
    const others = earlier.filter(({ group }) => group !== each.group);
    // A group may name a volume group beside its volume, and one name for each subvolume.
    const own = earlier.filter(
      ({ group, disk, isMounted }) =>
        group === each.group && disk !== each.disk && isMounted && each.isMounted,
    );
    const text = await takenBy(each.disk, others, run)
      .then((taken) => taken ?? takenBy(each.disk, own, run, describeMountedTwice))
      .catch(() => undefined);
    if (text === undefined) break;
    if (text !== null) problems.push({ line: source.lineOf(each.path), field: fieldName(each.path), text });
    earlier.push(each);
  }
  return problems;
}

/** As written, or by way of this machine's links. */
export async function mountsNestedHere(document: ClusterDocument | null): Promise<NestedMount[]> {
  const [mounts, written] = [mountsIn(document), nestedMounts(document)];
  if (mounts.length < 2) return written;
  const paths = mounts.flatMap(({ at, source }) => [at, source]).filter((path) => path.startsWith("/"));
  const answer = await run(["realpath", "-mz", ...paths]).catch(() => null);
  if (answer?.status !== 0) return written;
  const real = answer.output.split("\0");
  const linked = nestedMounts(document, new Map(paths.map((path, i) => [path, real[i]!])));
  return [...written, ...linked.filter(({ path }) => !written.some((each) => `${each.path}` === `${path}`))];
}
