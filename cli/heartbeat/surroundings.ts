/** Reads heartbeat's directory and this machine. It sends no packet and runs none of heartbeat's scripts. */
import { existsSync, readFileSync, realpathSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { decodeText } from "../../configuration/text.ts";
import { DOCUMENT_BYTES_MAX } from "../../configuration/yaml.ts";
import { LeaseholdError, messageOf } from "../../errors.ts";
import { defaultRoute, findInterfaces } from "../joining/interfaces.ts";
import type { Surroundings } from "./draft.ts";
import { wordsOf } from "./syntax.ts";

function readText(path: string): string | null {
  try {
    const stat = statSync(path, { throwIfNoEntry: false });
    if (stat === undefined) return null;
    if (!stat.isFile() || stat.size > DOCUMENT_BYTES_MAX) throw new Error("expected a file of at most 4 MiB");
    const bytes = readFileSync(path);
    const decoded = decodeText(bytes);
    // Old files have comments in old encodings. `rowsOf` refuses such bytes elsewhere.
    return decoded.ok ? decoded.text : bytes.toString("utf8");
  } catch (error) {
    const why = messageOf(error).replace(/^EACCES.*/, "permission denied; run this command with sudo");
    throw new LeaseholdError("config-invalid", `cannot read ${path}: ${why}`);
  }
}

export function surroundingsOf(directory: string): Surroundings {
  const at = (path: string): string => resolve(directory, path);
  if (!existsSync(at("ha.cf")) && !existsSync(at("haresources"))) {
    const text = `${directory} is not a directory with ha.cf or haresources; heartbeat keeps them in /etc/ha.d`;
    throw new LeaseholdError("invalid-argument", text);
  }
  return {
    hostname: hostname(),
    read: (path) => readText(at(path)),
    // A masked unit is a link to /dev/null.
    find: (path) => (existsSync(at(path)) && realpathSync(at(path)) !== "/dev/null" ? at(path) : null),
    interfaces: () => findInterfaces(undefined),
    gateway: () => defaultRoute().gateway,
    addressesOf: (host) =>
      (readText("/etc/hosts") ?? "").split("\n").flatMap((row) => {
        const [ip = "", ...names] = wordsOf(row.split("#")[0]!.toLowerCase());
        return names.includes(host.toLowerCase()) ? [ip] : [];
      }),
  };
}
