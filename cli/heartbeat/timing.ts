/** heartbeat's times, which only --keep-timing carries over. */
import type { Draft } from "./draft.ts";
import { better, impossible, type Judgement, taken } from "./report.ts";
import { type Directive, millisecondsOf } from "./syntax.ts";

/** Milliseconds, as near to the old values as the document's rules allow. */
export function keptTiming({ directives }: Draft) {
  const read = (wanted: string): number | null =>
    millisecondsOf(directives.findLast(({ name }) => name === wanted)?.options.join("") ?? "");
  const ttl = read("deadtime") ?? 30_000;
  const heartbeat = Math.min(read("keepalive") ?? 1000, Math.floor(ttl / 5));
  const suspectAfter = Math.floor(ttl * 0.8);
  const warntime = read("warntime") ?? Math.floor(ttl / 2);
  const warnAfter = Math.min(Math.max(warntime, Math.ceil(heartbeat * 1.5)), suspectAfter - 1);
  return { ttl, heartbeat, suspectAfter, warnAfter };
}

export const time =
  (field: "ttl" | "heartbeat" | "warnAfter", otherwise: string) =>
  ({ options }: Directive, draft: Draft): Judgement => {
    if (!millisecondsOf(options.join(" ").replace(/ (?=[a-z])/i, "")))
      return impossible("expected a time such as 2, 0.5 or 500ms");
    return draft.choices.keepTiming ? taken(`${field}: ${keptTiming(draft)[field]}ms`) : better(otherwise);
  };
