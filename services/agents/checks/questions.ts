/**
 * Tells a check's questions to a server from its orders (G14). A call is a question only if its verb is known to be
 * one, because servers have many ways to start something. Pure.
 */
import { basename } from "node:path";
import { callsOf } from "../delegation/programs.ts";
import { containerOf, containerStepsAmong, RUNS_NOTHING } from "../unguarded.ts";

/** For each client, the verbs that start nothing. */
const QUESTIONS: Readonly<Record<string, RegExp>> = {
  supervisorctl: /^(status|pid|avail|version|(main)?tail|stop)$/,
  monit: /^(status|summary|report|procmatch|stop|-[tV])$/,
  pm2: /^((j|s|pretty)?list|ls?|ps|status|desc(ribe)?|show|info|ping|p?id|logs|env|report|stop|-[vV]|--version)$/,
  sv: /^(s|stat|status|check|d|down|stop)$/,
  circusctl: /^(status|d?stats|list(sockets)?|num(processes|watchers)|get|(global)?options|stop)$/,
  tmux: /^(has(-session)?|ls[cpw]?|list-\w+|display(-message)?|capture(p|-pane)|show\S*|info|kill\S*|-V)$/,
};
/** In tmux, this types into a pane. */
const RUNS_BY_QUESTION = /\bdisplay\S*\s(.*\s)?-[a-zA-Z]*I/;
/** Words between a client and its verb. */
const NOUN = /^(compose|containers?|pod|service|stack|tasks?|guest)$/;

/** The words from the verb on, if that is a question. A variable, or a word after an option, may be no verb. */
function questionIn(words: readonly string[], isQuestion: (word: string) => boolean): string[] | null {
  const isVerb = (word: string, i: number): boolean =>
    !/^[-$]/.test(word) && !NOUN.test(word) && !/^-[^=]+$/.test(words[i - 1] ?? "");
  const at = words.findIndex((word, i) => isQuestion(word) || isVerb(word, i));
  return at >= 0 && isQuestion(words[at]!) ? words.slice(at) : null;
}

const wordsOf = (text: string): string[] => text.split(/[\s`]+/).filter(Boolean);

/** Any `run` is an order: when a check is killed, its container goes on. */
function asksEngine(step: string, engine: string): boolean {
  const words = wordsOf(step);
  const at = words.findIndex((word, i) => basename(word) === engine && !/^-[gu]$/.test(words[i - 1] ?? ""));
  const options = words.slice(at + 1);
  const question = questionIn(options, (word) => word === "exec" || RUNS_NOTHING.test(word));
  if (at < 0 || question === null) return false;
  // The word that was taken for an option's value may be the verb, as in `docker --debug run wait`.
  const before = options.slice(0, -question.length);
  if (containerOf([engine, ...before.filter((word) => !word.includes("$"))].join(" ")) !== null) return false;
  const [verb, ...rest] = question;
  if (verb !== "exec") return containerOf(rest.join(" ")) === null;
  const guest = rest.findIndex(
    (word, i) => !word.startsWith("-") && !/^(-[euw]|--(env|user|workdir))$/.test(rest[i - 1] ?? ""),
  );
  return !rest.slice(0, guest).some((word) => /^(-[itT]*d|--detach\b)/.test(word));
}

/** The engines to which these steps give an order. */
export const enginesOrderedBy = (steps: readonly string[]): string[] =>
  containerStepsAmong(steps).flatMap((step) => {
    const engine = containerOf(step);
    return engine === null || asksEngine(step, engine) ? [] : engine;
  });

/** The supervisors and their kin to which these steps give an order. */
export const launchersOrderedBy = (steps: readonly string[]): string[] =>
  Object.entries(QUESTIONS).flatMap(([client, question]) => {
    const calls = steps.flatMap((step) => callsOf(client, step));
    const isOrder = (rest: string): boolean =>
      questionIn(wordsOf(rest), (word) => question.test(word)) === null || RUNS_BY_QUESTION.test(rest);
    return calls.some(isOrder) ? client : [];
  });
