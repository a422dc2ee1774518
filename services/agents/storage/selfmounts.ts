/** Finds a service that mounts a disk by itself. No probe knows that disk, and no stop tests it (X5). */
import { isShell, stepsOf, textsOfCommands } from "../delegation/texts.ts";

type Commands = readonly (readonly string[])[];

const MOUNT = /^(.*\/)?((systemd-)?mount(\.\w+)?|\$\{?(\w+_)?MOUNT(_?(CMD|BIN))?\}?)$/i;
const KEYWORD = /^(if|then|else|elif|do|until|while|!|\{|\w+=.*)$/;
/** After other programs, the word may be a subcommand or part of a message. */
const WRAPPER =
  /(^|\/)(exec|eval|command|sudo|su|runuser|env|timeout|nice|ionice|flock|nsenter|action|(ba|da)?sh)$/;
const MESSAGES = /\b(die|fail|warn|error|log\w*) [^\n";]*"[^"\n]*"/g;
const NAMES_DISK = /^(\/dev\/(?!null|shm|pts|huge|mqueue)|(PART)?(LABEL|UUID)=|-[LU]$)/;
export const MOUNTS_ALL = /^(-[Fnrvw]*a[FnOrtvw]*|--all)$/;
const DISK_TYPE = /^(auto|ext\d|xfs|btrfs|zfs|f2fs|jfs|vfat|exfat|ntfs.*|\$.*)$/;
/** These leave no disk mounted that was not mounted before. */
const NO_DISK = /(^-[BRM]$|(^|--|,)(r?bind|remount|move|make-\w+)(,|$)|^[^/]+:\/|^\/\/)/;

/** The words of the step's call of `mount`, or none. */
function mountCallIn(step: string): string[] {
  const words = step.replace(/\d?>+ *\S*/g, "").match(/\S+/g) ?? [];
  const first = words.findIndex((word) => !KEYWORD.test(word));
  const at = words.findIndex((word, i) => first >= 0 && i >= first && MOUNT.test(word));
  if (at < 0) return [];
  const call = words.slice(at);
  return at === first || WRAPPER.test(words[first]!) || call.some((word) => NAMES_DISK.test(word))
    ? call
    : [];
}

function mountsDisk([, ...words]: readonly string[]): boolean {
  const type = /(?:^| )(?:-t|--types)[ =]?(\S+)/.exec(words.join(" "))?.[1] ?? "auto";
  const hasOperand = words.some(
    (word) => /[/$]/.test(word) || MOUNTS_ALL.test(word) || NAMES_DISK.test(word),
  );
  return hasOperand && DISK_TYPE.test(type) && !words.some((word) => NO_DISK.test(word));
}

const shellStepsOf = (text: string): string[] => stepsOf(text.replace(MESSAGES, ":").replaceAll("`", ";"));

/** The words of each call in a shell script. */
export const diskMountsIn = (text: string): string[][] =>
  shellStepsOf(text).map(mountCallIn).filter(mountsDisk);

const STARTS_UNIT = /systemctl\b.*\s((reload-or-)?(re)?start|--now)(\s|$)/i;
const MOUNT_UNIT = /(\.|--suffix[= ])(auto)?mount\b/;

/** systemctl also takes the mount point for the unit. A variable counts if the text names a mount unit. */
const startsMountUnit = (step: string, steps: readonly string[]): boolean =>
  STARTS_UNIT.test(step) &&
  (MOUNT_UNIT.test(step) ||
    /[\s-](re)?start\s(.*\s)?\/(?!dev\/)\S*(?<!\.service)(\s|$)/.test(step.replace(/\d?[<>]+ *\S*/g, "")) ||
    (/\s\$/.test(step.replace(/.*systemctl/i, "")) && steps.some((each) => MOUNT_UNIT.test(each))));

/** In these command lines, or in the shell scripts that they name. */
export async function mountStepOf(starts: Commands, stops: Commands = []): Promise<string | undefined> {
  const { run, named } = await textsOfCommands(starts, process.env.PATH ?? "");
  const steps = [...run.filter(isShell), ...named].flatMap(shellStepsOf);
  const calls = steps.map(mountCallIn).filter((call) => call.length > 1);
  // An unmount gives away a mount that lies deeper.
  const unmounts =
    calls.length > 0 ? [] : stops.map((each) => each.join(" ")).filter((line) => /\bumount /.test(line));
  return (
    calls.find(mountsDisk)?.join(" ") ??
    steps.find((step) => /\bzpool import /.test(step) || startsMountUnit(step, steps))?.trim() ??
    unmounts[0]
  );
}
