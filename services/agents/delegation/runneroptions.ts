/**
 * The options of systemd-run and run0 (G13, G14). Most that systemd adds take a value, so the list is of those
 * that take none. Pure.
 */

export const FLAGS = [
  "collect empower help ignore-failure no-ask-password no-block no-pager now on-clock-change on-timezone-change",
  "pipe pty pty-late quiet remain-after-exit same-dir same-root-dir scope send-sighup shell slice-inherit system",
  "tty user verbose version via-shell wait",
].flatMap((line) => line.split(" ").map((name) => `--${name}`));

/** Matches an option whose value is the next word, unless it is one of `FLAGS`. */
export const HAS_VALUE = /^(--[\w-]+|-[qrRdGPtTSv]*[upEHMCgD])$/;

/** Matches an option with which the client waits for the end of its unit. */
export const WAITS = /^(--(wait|pipe|pty|pty-late|tty|shell)|-[qrRdGv]*[PtTS]\w*)$/;

/** A long option may be abbreviated. `--slice` is none. */
function inFull(word: string): string {
  const fitting = word === "--slice" ? [] : FLAGS.filter((flag) => flag.startsWith(word));
  return fitting.length === 1 ? fitting[0]! : word;
}

/** Those of a call, without their values, and without those of its program. */
export function optionsOfRun([, ...words]: readonly string[]): string[] {
  const options: string[] = [];
  for (let i = 0; words[i]?.startsWith("-") && words[i] !== "--"; i++) {
    const option = inFull(words[i]!);
    options.push(option);
    if (HAS_VALUE.test(option) && !FLAGS.includes(option)) i++;
  }
  return options;
}
