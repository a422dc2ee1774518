/** Finds the words of a shell's step that are run as programs (G14). Pure. */

/** A step has lost its quotes, so what follows another variable may be the rest of its value. */
const KEYWORD = String.raw`(if|then|elif|else|do|while|until|[!{]|(TZ|LANG|LC_\w+|SHELL|PATH)=\S*|\w+=[\d/]\S*)`;
const WRAPPER =
  "(sudo|doas|runuser|setpriv|env|nice|ionice|time|timeout|nohup|setsid|flock|exec|eval|command|npx)";
/** An option and the name that may be its value, a number, a variable, a setting, or a file to lock. */
const OF_WRAPPER = String.raw`(-\S+(\s+[a-z_][\w.-]*)?|[\d$]\S*|[A-Z_]+=\S*|/\S*lock\S*)`;
const TAKES_LINE = String.raw`((ba|da|k|z|a)?sh|\$\{?(SHELL|SU)\}?|su( --)?|sg|runuser|flock|script)`;
/** After any other program, -c names a file of settings or asks for a count. */
const SHELL_LINE = String.raw`(^|[\s/])${TAKES_LINE}\s+((?!-\w*c\s|--\s)\S+\s+)*-\w*c\s+`;
/** What precedes a word that is run, for names that are also plain English. */
const BEFORE_PROGRAM = new RegExp(
  String.raw`((^\s*|${SHELL_LINE})(${KEYWORD}\s+)*((\S*/)?${WRAPPER}(\s+${OF_WRAPPER})*\s+)*|bin/|\x60)$`,
);

/** Each place at which the step has that word: whether a program stands there, and what follows. */
export const usesOf = (word: string, step: string) =>
  [...step.matchAll(new RegExp(String.raw`(?<=^|[\s/\x60])${word}(\s+|$)`, "g"))].map((use) => ({
    isProgram: BEFORE_PROGRAM.test(step.slice(0, use.index)),
    before: step.slice(0, use.index),
    rest: step.slice(use.index + use[0].length),
  }));

const NAMER = String.raw`echo|printf|command +-[vV]|which|type|hash|test|\[\[?|pgrep|pkill|pidof|[ef]?grep`;
export const ONLY_NAMES = new RegExp(String.raw`^\s*((if|elif|then|else|!)\s+)*(${NAMER})\s`);

const ASSIGNS = /^\s*((export|readonly|local)\s+)?\w+=\S*$/;

/** What follows the program's name, for each call of it in the step. */
export const callsOf = (program: string, step: string): string[] =>
  usesOf(program, step).flatMap(({ isProgram, before, rest }) =>
    isProgram && !ONLY_NAMES.test(step) && !ASSIGNS.test(before) ? rest : [],
  );

/** Those that the step runs by a bare name or a relative path. */
export const relativeProgramsIn = (step: string): string[] =>
  [...step.matchAll(/(?<=^|\s)[\w.][\w./-]*(?=\s|$)/g)].flatMap(({ 0: word, index }) => {
    const before = step.slice(0, index);
    return BEFORE_PROGRAM.test(before) || /(^|[\s/])(ba|da)?sh( +-\w+)* +$/.test(before) ? word : [];
  });
