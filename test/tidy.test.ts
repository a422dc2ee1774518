/**
 * Checks the layout of the tree: which folder may import which, what pure code may use, line lengths, and that
 * cited rules, links and commands exist.
 */
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { test } from "node:test";
import { readCommands } from "./released/surface/commands.ts";

/** The checkout: the nearest folder above that has a package.json with sources beside it. */
function findRoot(): string {
  let at = import.meta.dirname;
  while (true) {
    const names = readdirSync(at);
    if (names.includes("package.json") && names.includes("tsconfig.json")) return at;
    at = dirname(at);
  }
}
const root = findRoot();

/** Rooms, most specific first; a file belongs to the first that matches. */
const ROOMS: readonly {
  readonly name: string;
  readonly files: RegExp;
  readonly pure: boolean;
  readonly may: readonly string[];
}[] = [
  { name: "errors", files: /^errors\.ts$/, pure: true, may: [] },
  { name: "admission", files: /^admission\//, pure: false, may: [] },
  { name: "core", files: /^consensus\/core\//, pure: true, may: [] },
  { name: "ledger", files: /^consensus\/ledger\//, pure: true, may: ["core"] },
  { name: "sessions", files: /^consensus\/sessions\//, pure: true, may: ["core", "ledger"] },
  { name: "store", files: /^consensus\/store\//, pure: false, may: ["core", "proto"] },
  {
    name: "transport",
    files: /^consensus\/transport\//,
    pure: false,
    may: ["core", "ledger", "sessions", "consensus", "admission", "frames"],
  },
  {
    name: "consensus",
    files: /^consensus\/[^/]+\.ts$/,
    pure: true,
    may: ["core", "ledger", "sessions", "fencing"],
  },
  {
    name: "proto",
    files: /^proto\//,
    pure: true,
    may: ["core", "ledger", "sessions", "consensus", "fencing", "generated"],
  },
  { name: "guard", files: /^network\/(guard|port)\.ts$/, pure: true, may: ["core"] },
  { name: "kernel", files: /^network\/kernel\//, pure: false, may: ["core", "ledger", "guard"] },
  { name: "standby", files: /^network\/standby\/[^/]+\.ts$/, pure: true, may: ["core", "ledger", "guard"] },
  {
    name: "network",
    files: /^network\//,
    pure: false,
    may: ["core", "ledger", "guard", "kernel", "standby"],
  },
  { name: "placement", files: /^services\/placement\//, pure: true, may: ["core", "ledger", "consensus"] },
  // `init` and `create` hold a first document against the table of agents.
  {
    name: "agents",
    files: /^fencing\/devices\/(supplies|agent\/known)\.ts$/,
    pure: true,
    may: ["core", "ledger"],
  },
  // They also ask whether their machine can be paused.
  { name: "pauses", files: /^fencing\/devices\/pauses\.ts$/, pure: false, may: ["core", "ledger"] },
  {
    name: "edges",
    files: /^fencing\/(edges|devices)\//,
    pure: false,
    may: ["core", "ledger", "sessions", "fencing", "configuration", "agents", "kernel", "guarding"],
  },
  { name: "fencing", files: /^fencing\/[^/]+\.ts$/, pure: true, may: ["core", "ledger", "sessions"] },
  // The command removes these files from the runtime folder.
  {
    name: "sightings",
    files: /^services\/agents\/resources\/(sightings|diskchoices)\.ts$/,
    pure: false,
    may: ["services"],
  },
  // The guard of a job under a lease uses them too.
  {
    name: "guarding",
    files: new RegExp(
      "^services/agents/(cgroup|perl|unguarded|" +
        String.raw`.*/(followers|leasemarks|leftlogins|namedcontainers|remains|runneroptions|` +
        String.raw`unitending|unitquestions|unitsatwork))\.ts$`,
    ),
    pure: false,
    may: [],
  },
  {
    name: "runner",
    files: /^services\/(runner\.ts|agents\/)/,
    pure: false,
    may: ["core", "services", "kernel", "sightings", "guarding"],
  },
  {
    name: "services",
    files: /^services\//,
    pure: true,
    may: ["core", "ledger", "guard", "placement", "fencing"],
  },
  { name: "identity", files: /^identity\//, pure: false, may: ["transport"] },
  { name: "configuration", files: /^configuration\//, pure: false, may: ["core", "ledger", "guard"] },
  { name: "api", files: /^api\//, pure: false, may: ["generated", "admission"] },
  // The peer streams share the gRPC framing. It stays in client/ because its path is released.
  { name: "frames", files: /^client\/frames\.ts$/, pure: true, may: [] },
  { name: "client", files: /^client\//, pure: false, may: ["api", "identity", "frames"] },
  {
    name: "net",
    files: /^cli\/net\//,
    pure: false,
    may: [
      "cli",
      "api",
      "client",
      "transport",
      "configuration",
      "identity",
      "guard",
      "kernel",
      "network",
      "standby",
    ],
  },
  // A first document gets the checks of `apply`.
  {
    name: "outliving",
    files: /^daemon\/outliving\//,
    pure: false,
    may: ["ledger", "configuration", "services", "runner", "guarding"],
  },
  {
    name: "cli",
    files: /^cli\//,
    pure: false,
    may: [
      "api",
      "client",
      "configuration",
      "identity",
      "sightings",
      "guarding",
      "outliving",
      "agents",
      "pauses",
    ],
  },
  { name: "examples", files: /^examples\//, pure: false, may: ["client"] },
  { name: "daemon", files: /^daemon\//, pure: false, may: ["*"] },
  { name: "packaging", files: /^packaging\//, pure: false, may: ["*"] },
  { name: "bench", files: /^bench\//, pure: false, may: ["*"] },
  { name: "test", files: /^test\//, pure: false, may: ["*"] },
];
/** Rooms that nobody but tests, benchmarks and packaging may import. */
const TOP = new Set(["daemon", "cli", "net", "packaging", "test", "bench"]);
const FORBIDDEN_IN_PURE: readonly [RegExp, string][] = [
  [/\bDate\b/, "a wall clock"],
  [/\bperformance\b/, "a clock"],
  [/\bMath\.random\b/, "randomness"],
  [/\bset(Timeout|Interval|Immediate)\b/, "a timer"],
  [/\bprocess\./, "the process"],
  [/\bconsole\./, "a logger"],
];

interface Source {
  readonly path: string;
  readonly room: (typeof ROOMS)[number];
  readonly text: string;
  readonly imports: readonly { readonly specifier: string; readonly typeOnly: boolean }[];
}

function listFiles(): string[] {
  const found: string[] = [];
  const walk = (folder: string): void => {
    for (const name of readdirSync(folder)) {
      if (name.startsWith(".") || name === "node_modules" || name === "dist" || name === "generated")
        continue;
      const path = join(folder, name);
      if (statSync(path).isDirectory()) walk(path);
      else found.push(relative(root, path));
    }
  };
  walk(root);
  return found.sort();
}

/** Lists every finding. A comparison of arrays would cut a long list short. */
const assertNone = (findings: readonly string[]): void =>
  assert.ok(findings.length === 0, findings.join("\n"));

const withoutComments = (text: string): string =>
  text.replace(/\/\*[\s\S]*?\*\//g, "").replace(/^\s*\/\/.*$/gm, "");

const files = listFiles();
const sources = new Map<string, Source>();
for (const path of files.filter((file) => file.endsWith(".ts"))) {
  const room = ROOMS.find((r) => r.files.test(path));
  assert.ok(room, `${path} belongs to no room: give it one in test/tidy.test.ts, or move it`);
  const text = withoutComments(readFileSync(join(root, path), "utf8"));
  const imports = [...text.matchAll(/(?:^|\n)\s*(import|export)\s+(type\s+)?[^;]*?from\s+"([^"]+)"/g)].map(
    (m) => ({
      specifier: m[3] ?? "",
      typeOnly: m[2] !== undefined,
    }),
  );
  sources.set(path, { path, room, text, imports });
}

const targetOf = (source: Source, specifier: string): string =>
  relative(root, join(root, dirname(source.path), specifier));

function roomOf(path: string): string {
  if (path.startsWith("proto/generated/")) return "generated";
  return sources.get(path)?.room.name ?? "nowhere";
}

test("a room imports only the rooms its plan allows", () => {
  const wrong: string[] = [];
  for (const source of sources.values()) {
    for (const { specifier } of source.imports) {
      if (!specifier.startsWith(".")) continue;
      const target = targetOf(source, specifier);
      const room = roomOf(target);
      if (room === "nowhere") wrong.push(`${source.path} imports ${target}, which is not there`);
      const { name, may } = source.room;
      if (room === name || room === "errors" || may.includes("*") || may.includes(room)) continue;
      wrong.push(
        `${source.path} (${name}) imports ${target} (${room}); ${name} may import: ${may.join(", ") || "nothing"}`,
      );
    }
  }
  assertNone(wrong);
});

test("nobody imports the daemon or the command line", () => {
  const wrong: string[] = [];
  for (const source of sources.values()) {
    if (TOP.has(source.room.name)) continue;
    for (const { specifier } of source.imports) {
      if (specifier.startsWith(".") && TOP.has(roomOf(targetOf(source, specifier)))) wrong.push(source.path);
    }
  }
  assertNone(wrong);
});

test("pure rooms touch no clock, no randomness, no process, no package and no I/O", () => {
  const wrong: string[] = [];
  for (const source of sources.values()) {
    if (!source.room.pure) continue;
    for (const [pattern, what] of FORBIDDEN_IN_PURE) {
      if (pattern.test(source.text)) wrong.push(`${source.path} touches ${what} (${pattern.source})`);
    }
    for (const { specifier } of source.imports) {
      // The codec's only outside help: 64-bit integers and the hash.
      const allowed = source.room.name === "proto" && ["long", "protobufjs/minimal.js"].includes(specifier);
      if (!specifier.startsWith(".") && !allowed) wrong.push(`${source.path} imports ${specifier}`);
    }
  }
  assertNone(wrong);
});

test("system calls are made in network/kernel alone, generated code is touched by the codec and the API alone", () => {
  const wrong: string[] = [];
  for (const source of sources.values()) {
    for (const { specifier } of source.imports) {
      if (specifier === "koffi" && source.room.name !== "kernel") wrong.push(`${source.path} imports koffi`);
      if (!specifier.includes("generated/")) continue;
      if (!["proto", "api", "test"].includes(source.room.name))
        wrong.push(`${source.path} imports generated code`);
    }
  }
  assertNone(wrong);
});

test("there are no import cycles", () => {
  const state = new Map<string, "open" | "done">();
  const cycles: string[] = [];
  const visit = (path: string, trail: readonly string[]): void => {
    if (state.get(path) === "done") return;
    if (state.get(path) === "open") {
      cycles.push([...trail.slice(trail.indexOf(path)), path].join(" -> "));
      return;
    }
    state.set(path, "open");
    const source = sources.get(path);
    for (const { specifier, typeOnly } of source?.imports ?? []) {
      if (source === undefined || typeOnly || !specifier.startsWith(".")) continue;
      visit(targetOf(source, specifier), [...trail, path]);
    }
    state.set(path, "done");
  };
  for (const path of sources.keys()) visit(path, []);
  assert.deepEqual(cycles, []);
});

/** The text of each file that matches. What a release has recorded is never edited, so it is left out. */
const textsOf = (kind: RegExp): readonly (readonly [path: string, text: string])[] =>
  files
    .filter((path) => kind.test(path) && !/^test\/released\/\d/.test(path))
    .map((path) => [path, readFileSync(join(root, path), "utf8")]);

const pages = textsOf(/\.md$/);
const code = textsOf(/\.(ts|mjs|proto|yaml|service)$/);
const FENCED = /^ *```[\s\S]*?^ *```/gm;
/** Blanks the code blocks of a page and keeps its line numbers. */
const prose = (text: string): string => text.replace(FENCED, (block) => block.replace(/./g, ""));
const matches = (text: string, pattern: RegExp): string[] =>
  [...text.matchAll(pattern)].map((match) => match[1] ?? match[0]);

test("lines of code have at most 120 characters, lines of prose 100", () => {
  const longer = (limit: number, path: string, text: string): string[] =>
    text.split("\n").flatMap((line, at) => (line.length > limit ? [`${path}:${at + 1}`] : []));
  const wrong = [
    ...code.flatMap(([path, text]) => longer(120, path, text)),
    // A row of a table cannot be wrapped.
    ...pages.flatMap(([path, text]) => longer(100, path, prose(text).replace(/^ *\|.*/gm, ""))),
  ];
  assertNone(wrong);
});

test("every cited rule is defined once in the manual", () => {
  const rule = String.raw`(?:Raft rule |checklist |[A-U])\d\d?(?:a|\.\d)?`;
  const defined = textsOf(/^docs\/(safety|raft-rules)/).flatMap(([, text]) =>
    matches(text, new RegExp(String.raw`(?<=\*\*)${rule}(?=\*\*)|(?<=^#+ )${rule}(?=:)`, "gm")),
  );
  assert.deepEqual(defined, [...new Set(defined)]);
  const wrong = [...code, ...pages].flatMap(([path, text]) =>
    matches(text, new RegExp(String.raw`(?<![\w%-])${rule}\b`, "g"))
      .filter((cited) => !defined.includes(cited))
      .map((cited) => `${path} cites ${cited}`),
  );
  assertNone(wrong);
});

test("every link of a page leads to a file, and to a heading in it", () => {
  const anchorsOf = (path: string): string[] =>
    matches(prose(readFileSync(path, "utf8")), /^#+ (.*)/gm).map((heading) =>
      heading
        .toLowerCase()
        .replace(/[^\w -]/g, "")
        .replaceAll(" ", "-"),
    );
  const wrong: string[] = [];
  for (const [path, text] of pages) {
    for (const link of matches(prose(text), /\]\((?!https?:)([^)]+)\)/g)) {
      const [file, anchor] = link.split("#");
      const target = file ? join(root, dirname(path), file) : join(root, path);
      if (!existsSync(target) || (anchor !== undefined && !anchorsOf(target).includes(anchor)))
        wrong.push(`${path} links to ${link}`);
    }
  }
  assertNone(wrong);
});

test("every source file and page that a text names exists", () => {
  const exists = (name: string): boolean => files.some((path) => `/${path}`.endsWith(`/${name}`));
  const wrong = [...code, ...pages].flatMap(([path, text]) =>
    matches(text, /(?<=[`( ])\w[\w/-]*(?:\.test)?\.(?:ts|md)\b/g)
      .filter((name) => !exists(name))
      .map((name) => `${path} names ${name}`),
  );
  assertNone(wrong);
});

test("every command and option that a page shows can be typed", async () => {
  const known = Object.keys(await readCommands());
  const { scripts } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { scripts: object };
  const isKnown = (line: string): boolean => {
    const [program = "", ...words] = line.split(/ -- | [|#&>]| {2}/)[0]!.split(/[ [\]]+/);
    let command = program;
    for (const [at, word] of words.entries()) {
      const isValue = words[at - 1]?.startsWith("-") === true;
      const takesCommand = known.some((each) => new RegExp(`^${command} [a-z]`).test(each));
      if (/^--?[a-z-]+$/.test(word) && word !== "--help") {
        if (!known.includes(`${command} ${word}`) && !known.includes(`${program} ${word}`)) return false;
      } else if (/^[a-z-]+$/.test(word) && word !== "--help" && takesCommand && !isValue) {
        // `leasehold fence NODE` is short for `leasehold fence power NODE`.
        const isNode = command === "leasehold fence" && !known.includes(`${command} ${word}`);
        command += isNode ? " power" : ` ${word}`;
        if (!known.includes(command)) return false;
      }
    }
    return true;
  };
  const wrong: string[] = [];
  for (const [path, text] of pages) {
    const lines = [...matches(prose(text), /`([^`]+)`/g), ...matches(text, FENCED)].join("\n");
    for (const line of matches(lines, /^ *(?:\$ |sudo )*(leaseholdd? .*)/gm))
      if (!isKnown(line)) wrong.push(`${path} shows ${line}`);
    for (const script of matches(lines, /npm run (?:-s )?([\w:]+)/g))
      if (!(script in scripts)) wrong.push(`${path} shows npm run ${script}`);
  }
  assertNone(wrong);
});
