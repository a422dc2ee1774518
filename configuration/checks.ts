/** Reads, renders and summarises a member's `check`. */
import type { Check, CheckMethod, CodeRange, Expected } from "../consensus/ledger/types.ts";
import { parseAddress } from "./addresses.ts";
import { readCommandLine } from "./commandline.ts";
import { formatDuration, withoutUnit } from "./duration.ts";
import { type FieldLocation, type FieldReader, type Fields, isGiven } from "./fieldreader.ts";

const CHECK_DEFAULTS = { every: 5_000, timeout: 5_000, failures: 3 } as const;
/** More frequent checks would be a load in themselves. */
const INTERVAL_MIN_MS = 100;

type Kind = CheckMethod["type"];
/** The options that each kind of check allows. */
const OPTIONS = {
  http: ["expect", "host", "ca"],
  tcp: ["expect"],
  grpc: ["service", "host", "ca"],
  command: ["expect"],
} as const satisfies Readonly<Record<Kind, readonly string[]>>;
const KINDS = Object.keys(OPTIONS) as Kind[];
const EVERY_OPTION = [...new Set(Object.values(OPTIONS).flat())];
const A_CHECK =
  'a check such as {http: "http://10.0.0.100/health"}, {tcp: "10.0.0.100:5432"}, {grpc: ...} or {command: [...]}';

/** Returns null after reporting a problem. */
export function readCheck(reading: FieldReader, at: FieldLocation): Check | null {
  const fields = reading.fields(at, A_CHECK, [...KINDS, ...EVERY_OPTION, ...Object.keys(CHECK_DEFAULTS)]);
  if (fields === null) return null;
  const kinds = KINDS.filter((kind) => isGiven(fields(kind)));
  const [kind] = kinds;
  if (kind === undefined || kinds.length > 1) {
    const has = kinds.length === 0 ? "has none of them" : `has ${kinds.join(" and ")} at once`;
    reading.complain(at, `expected ${A_CHECK}; this one ${has}`);
    return null;
  }
  for (const name of EVERY_OPTION) {
    const useful = (OPTIONS[kind] as readonly string[]).includes(name);
    if (!useful && isGiven(fields(name))) reading.complain(fields(name), `does not apply to a ${kind} check`);
  }
  const question = readMethod(reading, fields, kind);
  const every = reading.duration(fields("every"), INTERVAL_MIN_MS, CHECK_DEFAULTS.every);
  const timeout = readTimeout(reading, fields("timeout"));
  const failures = reading.whole(fields("failures"), 1, 1000, CHECK_DEFAULTS.failures);
  if (question === null || every === null || timeout === null || failures === null) return null;
  return { question, every, timeout, failures };
}

/**
 * Refuses a small number without a unit, which keepalived, Pacemaker and Kubernetes read as seconds. A
 * timeout of 5 ms would work at first and fail under load.
 */
function readTimeout(reading: FieldReader, at: FieldLocation): number | null {
  const ms = reading.duration(at, 1, CHECK_DEFAULTS.timeout);
  if (ms === null || ms >= INTERVAL_MIN_MS || Number(at.value) !== ms) return ms;
  reading.complain(at, withoutUnit(ms));
  return null;
}

function readMethod(reading: FieldReader, fields: Fields, kind: Kind): CheckMethod | null {
  switch (kind) {
    case "http": {
      const url = readUrl(reading, fields("http"));
      const expected = readExpected(reading, fields("expect"), HTTP_CODES);
      const names = readNames(reading, fields, url === null || /^https:/i.test(url));
      return url === null || expected === null || names === null
        ? null
        : { type: "http", url, ...names, ...expected };
    }
    case "tcp": {
      const to = readTo(reading, fields("tcp"));
      const text = readGreeting(reading, fields("expect"));
      return to === null || text === null ? null : { type: "tcp", to, text };
    }
    case "grpc": {
      const at = fields("grpc");
      const written = typeof at.value === "string" ? /^(https?):\/\/([^/]*)\/?$/i.exec(at.value) : null;
      const to = readTo(reading, written === null ? at : { ...at, value: written[2] });
      const tls = written?.[1]?.toLowerCase() === "https";
      const names = readNames(reading, fields, tls);
      const service = isGiven(fields("service"))
        ? reading.text(fields("service"), "the name of a service such as shop.Orders", (name) => name !== "")
        : "";
      return to === null || names === null || service === null
        ? null
        : { type: "grpc", to, service, tls, ...names };
    }
    case "command": {
      const command = readCommandLine(reading, fields("command"));
      const expected = readExpected(reading, fields("expect"), EXIT_CODES);
      return command === null || expected === null ? null : { type: "command", command, ...expected };
    }
  }
}

function readUrl(reading: FieldReader, at: FieldLocation): string | null {
  const expected = 'a URL such as "http://10.0.0.100/health"';
  const text = reading.text(
    at,
    expected,
    (written) => /^https?:\/\/[^\s/]/i.test(written) && URL.canParse(written),
  );
  if (text === null) return null;
  const { username, password } = new URL(text);
  if (username === "" && password === "") return text;
  const instead =
    "use a command check that reads them from a file, such as [curl, --fail, --netrc-file, FILE, URL]";
  reading.complain(
    at,
    `has a name or password, which everybody who reads the document would see; ${instead}`,
  );
  return null;
}

const HOST = /^[A-Za-z0-9](?:[A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/;

/** `HOST:PORT`, an IPv6 address in brackets. */
function parseTo(text: string): { readonly host: string; readonly port: number } | null {
  const match = /^(?:\[([^\]]+)\]|([^:[\]]+)):(\d{1,5})$/.exec(text);
  const [, six, other = ""] = match ?? [];
  const port = Number(match?.[3]);
  if (!(port >= 1 && port <= 65535)) return null;
  if (six !== undefined) return parseAddress(six)?.family === 6 ? { host: six, port } : null;
  const valid = /^[\d.]+$/.test(other) ? parseAddress(other)?.family === 4 : HOST.test(other);
  return valid ? { host: other, port } : null;
}

const readTo = (reading: FieldReader, at: FieldLocation): string | null =>
  reading.text(at, 'an address with its port, such as "10.0.0.100:5432"', (text) => parseTo(text) !== null);

/** Reads the server's host name and the file of trusted authorities. */
function readNames(
  reading: FieldReader,
  fields: Fields,
  tls: boolean,
): { readonly host: string; readonly ca: string } | null {
  const [hostAt, caAt] = [fields("host"), fields("ca")];
  const host = isGiven(hostAt)
    ? reading.text(hostAt, "the name of a site such as www.example.org", (text) => HOST.test(text))
    : "";
  const ca = isGiven(caAt)
    ? reading.text(caAt, "the full path of a file with certificates", (text) => /^\/[^\0]+$/.test(text))
    : "";
  if (!tls && isGiven(caAt)) reading.complain(caAt, "applies only to https://");
  return host === null || ca === null ? null : { host, ca };
}

interface Codes {
  readonly min: number;
  readonly max: number;
  readonly example: string;
}
const HTTP_CODES: Codes = { min: 100, max: 599, example: "200" };
const EXIT_CODES: Codes = { min: 0, max: 255, example: "0" };

/** A code, several, or a text that the answer must contain. */
function readExpected(reading: FieldReader, at: FieldLocation, codes: Codes): Expected | null {
  if (!isGiven(at)) return { codes: [], text: "" };
  const a = `a status from ${codes.min} to ${codes.max} such as ${codes.example}`;
  if (Array.isArray(at.value)) {
    const ranges = reading.items(at, `a list of statuses, or one text`, 1, 100)?.map((item) => {
      return rangeOf(item.value, codes) ?? reading.wrong(item, a);
    });
    const read = ranges?.filter((range) => range !== null);
    return read === undefined || read.length !== ranges?.length ? null : { codes: read, text: "" };
  }
  const range = rangeOf(at.value, codes);
  if (range !== null) return { codes: [range], text: "" };
  const meant = codes === HTTP_CODES ? statusesIn(at.value) : null;
  if (meant !== null) {
    reading.complain(
      at,
      `would be looked for as a text in the answer's body; for the status, write ${meant}`,
    );
    return null;
  }
  const text = reading.text(at, `${a}, a list of them, or a text that the answer contains`, isPlain);
  return text === null ? null : { codes: [], text };
}

const REASON_PHRASE = new RegExp(
  "(?<=\\d) (OK|Created|Accepted|No Content|Moved Permanently|Found|See Other|Not Modified|" +
    "(Temporary|Permanent) Redirect|Bad Request|Unauthorized|Forbidden|Not Found|Method Not Allowed|" +
    "Too Many Requests|Service Unavailable)\\b",
  "gi",
);

/** Suggests the right form of "200, 401", "200 OK" or HAProxy's "status 200". Null for ordinary text. */
function statusesIn(value: unknown): string | null {
  if (typeof value !== "string") return null;
  const statuses = value
    .replace(/^(status|HTTP\/[\d.]+) /i, "")
    .replace(REASON_PHRASE, "")
    .replace(/ ?[-\u2013] ?/g, "-")
    .split(/[ ,|]+/);
  if (statuses.some((status) => rangeOf(status, HTTP_CODES) === null)) return null;
  return statuses.length === 1 ? statuses.join() : `[${statuses.join(", ")}]`;
}

/** 200, "200", "2xx", "200-299". */
function rangeOf(value: unknown, { min, max }: Codes): CodeRange | null {
  const text = typeof value === "number" || typeof value === "string" ? String(value) : "";
  const [, first, last = first] = /^(\d{1,3})(?:-(\d{1,3}))?$/.exec(text) ?? [];
  const hundred = /^([1-5])xx$/i.exec(text)?.[1];
  const from = hundred === undefined ? Number(first) : Number(hundred) * 100;
  const to = hundred === undefined ? Number(last) : from + 99;
  return from >= min && to >= from && to <= max ? { from, to } : null;
}

const isPlain = (text: string): boolean => text !== "" && text.length <= 1000 && !text.includes("\0");

/** Reads the expected banner, such as SSH-2.0 or 220. */
function readGreeting(reading: FieldReader, at: FieldLocation): string | null {
  if (!isGiven(at)) return "";
  if (typeof at.value === "number") return reading.typed(at);
  return reading.text(at, "a text that the server sends first, such as SSH-2.0", isPlain);
}

// ---------------------------------------------------------------- rendering

/** The fields of a check with their values as YAML; `scalar` writes a text. */
export function checkFields(check: Check, scalar: (text: string) => string): [string, string][] {
  const { question, every, timeout, failures } = check;
  const fields: [string, string][] = [];
  const add = (name: string, text: string): void => {
    if (text !== "") fields.push([name, scalar(text)]);
  };
  switch (question.type) {
    case "http":
      add("http", question.url);
      break;
    case "tcp":
      add("tcp", question.to);
      break;
    case "grpc":
      add("grpc", question.tls ? `https://${question.to}` : question.to);
      add("service", question.service);
      break;
    case "command":
      fields.push(["command", `[${question.command.map(scalar).join(", ")}]`]);
  }
  if ("codes" in question && question.codes.length > 0) {
    const codes = question.codes.map(({ from, to }) => (from === to ? `${from}` : scalar(`${from}-${to}`)));
    fields.push(["expect", codes.length === 1 ? codes.join() : `[${codes.join(", ")}]`]);
  }
  if ("text" in question) add("expect", question.text);
  if ("host" in question) add("host", question.host);
  if ("ca" in question) add("ca", question.ca);
  fields.push(["every", formatDuration(every)], ["timeout", formatDuration(timeout)]);
  fields.push(["failures", String(failures)]);
  return fields;
}

/** "http http://10.0.0.100/health, expect 200, every 5s, timeout 5s, failures 3"; "none". */
export const describeCheck = (check: Check | undefined): string =>
  check === undefined
    ? "none"
    : checkFields(check, (text) => (/^[\w@%+=:,./-]+$/.test(text) ? text : JSON.stringify(text)))
        .map(([name, value]) => `${name} ${value}`)
        .join(", ");
