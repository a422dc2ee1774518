/** A unit that a resource enables would run at the next boot of a former holder, without a lease (G14). */
import { readdir } from "node:fs/promises";
import { basename, join } from "node:path";
import { messageOf } from "../../../errors.ts";
import { hasSystemd, systemctl } from "../systemctl.ts";
import type { Trial } from "./resource.ts";
import { scriptOf, stepsOf, textWithin } from "./texts.ts";

const LINKS = "/etc/systemd/system";

const namesIn = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);

async function enabledUnits(): Promise<Set<string>> {
  const folders = (await namesIn(LINKS)).filter((name) => /\.(wants|requires|upholds)$/.test(name));
  return new Set((await Promise.all(folders.map((name) => namesIn(join(LINKS, name))))).flat());
}

function enables(step: string, unit: string): boolean {
  const words = step.split(/\s+/).map((word) => basename(word));
  return (
    words.some((word) => /^((re)?enable|preset|add-(wants|requires))$/.test(word)) &&
    words.some((word) => [word, `${word}.service`].includes(unit))
  );
}

/** Call it before a start. Its result disables what that start has enabled. */
export async function watchEnabling({ script, calls, warn }: Trial): Promise<() => Promise<void>> {
  const before = hasSystemd() ? await enabledUnits() : null;
  return async () => {
    const added = before === null ? [] : [...(await enabledUnits())].filter((unit) => !before.has(unit));
    if (added.length === 0) return;
    // The watcher may miss a call.
    const written = script === null ? [] : stepsOf(await textWithin(scriptOf([script], "")));
    const steps = [...calls.map((call) => call.join(" ")), ...written];
    for (const unit of added.filter((each) => steps.some((step) => enables(step, each))))
      await systemctl(["disable", "--", unit]).then(
        () =>
          warn(`it has enabled ${unit}, which is disabled again; enable it yourself if each node may run it`),
        (error) => warn(`it has enabled ${unit}; run: systemctl disable ${unit} (${messageOf(error)})`),
      );
  };
}
