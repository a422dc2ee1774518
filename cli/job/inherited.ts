/** What a command inherits from the caller of `leasehold`, and Node.js alone would lose. */
import { isUtf8 } from "node:buffer";
import { readFileSync } from "node:fs";

/** `inherited.sh`, a part of the command `leasehold`, sets it before Node.js starts. */
const NOTE = "LEASEHOLD_INHERITED";
const noted = (process.env[NOTE] ?? "").split(" ");

/** As under `nohup`. */
export const ignoresHangup = noted.includes("SIGHUP");
/** The soft limit, on which a program that uses select() relies. 0 if it is not known. */
export const openFilesLimit = Number(noted.find((each) => each.startsWith("files:"))?.slice(6)) || 0;
/** Those beyond standard input, output and error. */
export const inheritedDescriptors = noted.map(Number).filter((descriptor) => descriptor > 2);

const wordsOf = (bytes: Buffer): Buffer[] =>
  bytes
    .toString("latin1")
    .split("\0")
    .slice(0, -1)
    .map((word) => Buffer.from(word, "latin1"));

const droppedByShell = noted.flatMap((each) =>
  each.startsWith("env:") ? wordsOf(Buffer.from(each.slice(4), "base64")) : [],
);

/** Node.js decodes arguments and variables as UTF-8, and replaces all other bytes. */
function bytesOf(file: "cmdline" | "environ"): Buffer[] {
  try {
    return wordsOf(readFileSync(`/proc/self/${file}`));
  } catch {
    return []; // There is no /proc.
  }
}

/** The bytes of a command that was among this process's arguments. */
export function commandAsTyped(command: readonly string[]): Buffer[] {
  const typed = bytesOf("cmdline");
  // By position, because two names in Latin-1 can be decoded to the same text.
  const lastTyped = (word: string): Buffer => {
    const index = typed.findLastIndex((bytes) => bytes.toString() === word);
    return index < 0 ? Buffer.from(word) : typed.splice(index)[0]!;
  };
  return command.toReversed().map(lastTyped).reverse();
}

/** The bytes of this process's variables and of the added ones, each as NAME=VALUE. */
export function variablesWith(added: Readonly<Record<string, string>>): Buffer[] {
  const lines = (variables: NodeJS.ProcessEnv): string[] =>
    Object.entries(variables).flatMap(([name, value]) => (name === NOTE ? [] : `${name}=${value}`));
  const undecoded = bytesOf("environ").filter((bytes) => !isUtf8(bytes));
  const damaged = new Set(undecoded.map(String));
  const intact = lines(process.env).filter((line) => !damaged.has(line));
  return [...intact, ...undecoded, ...droppedByShell, ...lines(added)].map((line) => Buffer.from(line));
}
