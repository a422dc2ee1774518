/** What the import says about each line, and what it still has to know. */

export const VERDICTS = ["taken", "better", "not needed", "not possible"] as const;

export interface Judgement {
  readonly verdict: (typeof VERDICTS)[number];
  readonly why: string;
}

export interface Finding extends Judgement {
  readonly file: "ha.cf" | "haresources" | "authkeys";
  readonly line: number;
  /** Without passwords and keys. */
  readonly text: string;
}

export interface Report {
  readonly findings: Finding[];
  /** Values that come from neither the files nor the options, each with its source. */
  readonly assumptions: string[];
  /** Each names the option that answers it. Nothing is written while there is one. */
  readonly questions: string[];
  readonly warnings: string[];
}

export const taken = (why: string): Judgement => ({ verdict: "taken", why });
export const better = (why: string): Judgement => ({ verdict: "better", why });
export const needless = (why: string): Judgement => ({ verdict: "not needed", why });
export const impossible = (why: string): Judgement => ({ verdict: "not possible", why });

export const noteCut = (judgement: Judgement, cut: boolean): Judgement =>
  cut
    ? {
        ...judgement,
        why: `${judgement.why}; a # inside a word dropped the rest of the line, as in heartbeat`,
      }
    : judgement;

export const countsOf = (findings: readonly Finding[]): Record<string, number> =>
  Object.fromEntries(
    VERDICTS.map((each) => [each, findings.filter(({ verdict }) => verdict === each).length]),
  );

export const section = (title: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [] : ["", `${title}:`, ...lines.map((line) => `  ${line}`)];

export function describeFindings(findings: readonly Finding[]): string[] {
  const counts = Object.entries(countsOf(findings)).map(
    ([verdict, count]) => `${count} ${verdict === "better" ? "taken as something better" : verdict}`,
  );
  return [
    ...findings.map(
      ({ file, line, verdict, text, why }) =>
        `${`${file}:${line}`.padEnd(15)} ${verdict.padEnd(13)} ${text.padEnd(24)}  -> ${why}`,
    ),
    "",
    `Of ${findings.length}: ${counts.join(", ")}.`,
  ];
}
