/** Finds a service that mounts a disk by itself. No probe knows that disk, and no stop tests it (X5). */
import { scriptOf, stepsOf, textWithin } from "../delegation/texts.ts";

const LEADS = /^\s*((if|then|else|elif|do|until|while|exec|sudo|!|\{|\S*sh -\w*c)\s+)*(\S*\/)?/;
const MOUNTS = /^((systemd-)?mount(\.\w+)?\s.*[/$=]|mount -a|zpool import\s|zfs mount\s)/;
/** These leave no disk mounted that was not mounted before. */
const HARMLESS =
  /[\s,](--)?(r?bind|remount|make-\w+|tmpfs|proc|sysfs|devpts|configfs|nfsd|rpc_pipefs|nfs4?|cifs)[\s,]/;

export const mountStepIn = (text: string): string | undefined =>
  stepsOf(text)
    .map((step) => step.replace(LEADS, "").trim())
    .find((step) => MOUNTS.test(step) && !HARMLESS.test(`${step} `));

/** In these command lines, or in the shell scripts that they run. */
export async function mountStepOf(commands: readonly (readonly string[])[]): Promise<string | undefined> {
  const scripts = await Promise.all(
    commands.map((each) => textWithin(scriptOf(each, process.env.PATH ?? ""))),
  );
  const ofShells = scripts.filter((text) => !/^#!(?!.*sh\b)/.test(text));
  return mountStepIn([...commands.map((each) => each.join(" ")), ...ofShells].join("\n"));
}
