/** heartbeat's directory and a machine, made of texts. */
import { type Conversion, convert } from "../../cli/heartbeat/convert.ts";
import type { Choices, Surroundings } from "../../cli/heartbeat/draft.ts";

export function imported(
  files: Readonly<Record<string, string>>,
  choices: Partial<Choices>,
  machine: Partial<Surroundings> = {},
): Conversion {
  const around: Surroundings = {
    hostname: "elsewhere",
    read: (path) => files[path] ?? null,
    find: (path) => (path in files ? `/etc/ha.d/${path}` : null),
    interfaces: () => [],
    gateway: () => undefined,
    addressesOf: () => [],
    ...machine,
  };
  return convert(around, { config: "/etc/leasehold/node.yaml", ...choices });
}

const flat = (value: unknown): string[] =>
  typeof value === "object" && value !== null ? Object.values(value).flatMap(flat) : [String(value)];

/** The values of all members: "," parts members, and "|" groups. */
export const membersOf = ({ groups }: Conversion): string =>
  groups.map(({ members }) => members.map((member) => flat(member).join(" ")).join(", ")).join(" | ");

export const lostOf = ({ findings }: Conversion): string[] =>
  findings.filter(({ verdict }) => verdict === "not possible").map(({ text }) => text);
