/** Reads and writes the members that are resources. */
import type { Monitor, ResourceKind } from "../consensus/ledger/resources.ts";
import { formatDuration } from "./duration.ts";
import { type FieldLocation, type FieldReader, isGiven } from "./fieldreader.ts";
import type { ResourceSyntax } from "./resourcesyntax.ts";
import { filesystem, nfs } from "./storage.ts";

const MONITOR: Monitor = { every: 10_000, timeout: 20_000, depth: 0 };
/** What the agents of databases advise. A stop that is cut short may cost the machine its power. */
const TIMES = { startTimeout: 120_000, stopTimeout: 120_000, restarts: { limit: 3, window: 600_000 } };

const ocf: ResourceSyntax = {
  times: TIMES,
  monitor: { ...MONITOR, timeout: 40_000 },
  fields: ["params"],
  read(reading, fields) {
    const form = /^(?:ocf::?)?(?:(\w[\w.-]*):)?(\w[\w.-]*)$/;
    const written = reading.text(fields("ocf"), "an agent such as heartbeat:pgsql", (text) =>
      form.test(text),
    );
    const parameters = readParameters(reading, fields("params"));
    if (written === null || parameters === null) return null;
    const [, provider = "heartbeat", type] = form.exec(written)!;
    return { subject: `${provider}:${type}`, parameters, args: [] };
  },
  write({ parameters }, scalar) {
    const lines = Object.entries(parameters).map(([name, value]) => `  ${scalar(name)}: ${scalar(value)}`);
    return lines.length === 0 ? [] : ["params:", ...lines.sort()];
  },
};

const lsb: ResourceSyntax = {
  times: TIMES,
  fields: ["args"],
  read(reading, fields) {
    const expected = "the name of a script in /etc/init.d, or a full path";
    const subject = reading.text(fields("lsb"), expected, (text) => /^(\w[\w.+-]*|\/\P{Cc}+)$/u.test(text));
    const items = isGiven(fields("args")) ? reading.items(fields("args"), "a list of arguments", 0, 32) : [];
    const args = items?.map((at) => readValue(reading, at));
    return subject !== null && args?.every((each) => each !== null)
      ? { subject, parameters: {}, args }
      : null;
  },
  write: ({ args }, scalar) => (args.length === 0 ? [] : [`args: [${args.map(scalar).join(", ")}]`]),
};

export const RESOURCE_SYNTAX: Readonly<Record<ResourceKind, ResourceSyntax>> = { ocf, lsb, filesystem, nfs };

export function readMonitor(reading: FieldReader, at: FieldLocation, defaults = MONITOR): Monitor | null {
  if (!isGiven(at)) return defaults;
  const fields = reading.fields(at, "a map such as {every: 10s, timeout: 20s}", [
    "every",
    "timeout",
    "depth",
  ]);
  if (fields === null) return null;
  const every = reading.duration(fields("every"), 200, defaults.every);
  const timeout = reading.duration(fields("timeout"), 200, defaults.timeout);
  const depth = reading.whole(fields("depth"), 0, 30, defaults.depth);
  return every === null || timeout === null || depth === null ? null : { every, timeout, depth };
}

export const formatMonitor = ({ every, timeout, depth }: Monitor): string =>
  `{every: ${formatDuration(every)}, timeout: ${formatDuration(timeout)}${depth === 0 ? "" : `, depth: ${depth}`}}`;

function readParameters(reading: FieldReader, at: FieldLocation): Record<string, string> | null {
  const entries = isGiven(at) ? reading.entries(at, "a map of the agent's parameters") : [];
  const read = entries?.flatMap((place) => {
    const name = String(place.key);
    const named = /^[A-Za-z][\w-]{0,127}$/.test(name);
    if (!named) reading.complain(place, "expected a parameter's name: letters, digits, - and _");
    const value = readValue(reading, place);
    return named && value !== null ? [[name, value] as const] : [];
  });
  return read !== undefined && read.length === entries?.length ? Object.fromEntries(read) : null;
}

/** A number counts as typed, so 0750 keeps its zero. The complaint leaves out the value: it may be secret. */
function readValue(reading: FieldReader, at: FieldLocation): string | null {
  if (typeof at.value === "boolean" || typeof at.value === "number") return reading.typed(at);
  if (typeof at.value === "string" && !at.value.includes("\0")) return at.value;
  reading.complain(at, "expected text or a number");
  return null;
}
