/** What becomes of each directive of ha.cf. */
import { basename } from "node:path";
import { parseAddress, unfloatable } from "../../configuration/addresses.ts";
import { type Draft, entryOf, nodeNamed } from "./draft.ts";
import { linksOf, networksOf, PATHS_MAX, subnetOf } from "./nodes.ts";
import { better, impossible, type Judgement, needless, noteCut, taken } from "./report.ts";
import { shownOf, stonithFile, stonithHost } from "./stonith.ts";
import { booleanOf, type Directive, wordsOf } from "./syntax.ts";
import { time } from "./timing.ts";

type Rule = (directive: Directive, draft: Draft) => Judgement;

const DEFAULT_BAUD = 19_200;
const DEFAULT_PORT = 694;
const BAUD = /^(9600|19200|38400|57600|115200|230400|460800)$/;
const OWN_DAEMONS = /^(ccm|cib|cibmon|crmd|lrmd|attrd|stonithd|pengine|mgmtd|hbagent)$/;
/** Of these, the last line counts. */
const SINGLE = /^(keepalive|deadtime|warntime|auto_failback|nice_failback|crm|pacemaker|watchdog)$/;

export const usesCrm = (directives: readonly Directive[]): boolean =>
  booleanOf(directives.findLast(({ name }) => /^(crm|pacemaker)$/.test(name))?.options[0] ?? "no") !== false;

const link: Rule = (directive, draft) => {
  const paths = networksOf(draft).slice(0, PATHS_MAX);
  const names = linksOf(directive);
  const lacking = names.filter((name) => !paths.some((each) => each.name === name));
  if (paths.length > 0 && lacking.length > 0)
    return impossible(
      `${lacking} is not among the paths (${paths.map(({ name }) => name)}); give it in --node`,
    );
  const [name, group = ""] = directive.options;
  if (directive.name.startsWith("ucast")) return taken(`a heartbeat path on ${name}`);
  const own = paths.find((each) => each.name === name)?.addresses[0];
  if (!directive.name.startsWith("mcast") || (own && own.ip.includes(":") !== group.includes(":")))
    return better(`a heartbeat path on ${names.join(" and ")}, to the nodes only`);
  if (parseAddress(group) === null) return impossible("expected an interface and a multicast group");
  if (own !== undefined) draft.multicast[subnetOf(own)] = group;
  return taken(`heartbeats.multicast on ${name}, with the port of all heartbeats`);
};

const udpport: Rule = ({ line, options }, draft) => {
  const port = Number(options[0]);
  if (!Number.isInteger(port) || port < 1 || port > 65_535) return impossible("expected a port number");
  if (port !== DEFAULT_PORT && !draft.directives.some((each) => each.line > line && linksOf(each).length > 0))
    return needless("heartbeat used it only for the links below it, and there are none");
  draft.port ??= port;
  return draft.port === port ? taken("ports.heartbeat") : impossible(`all paths use one port, ${draft.port}`);
};

const serial: Rule = ({ line, options: [device = "", ...further] }, draft) => {
  if (draft.nodes.length !== 2) return impossible("the file does not say which two nodes the line joins");
  if (draft.serial !== undefined) return impossible("a node has one serial line");
  const rate =
    draft.directives.findLast((each) => each.name === "baud" && each.line < line)?.options[0] ?? "";
  draft.serial = { device, baud: BAUD.test(rate) ? Number(rate) : DEFAULT_BAUD };
  if (further.length > 0) return impossible(`a node has one serial line; only ${device} is taken`);
  return taken(`serial in both node files, at ${draft.serial.baud} baud`);
};

const baud: Rule = ({ line, options: [rate = ""] }, draft) => {
  if (!BAUD.test(rate)) return impossible("expected a standard rate of 9600 or more");
  const below = draft.directives.some((each) => each.name === "serial" && each.line > line);
  return below || draft.serial?.baud === Number(rate)
    ? taken("serial.baud")
    : needless("heartbeat used it only for the serial lines below it, and there are none");
};

const ping: Rule = ({ name, options }, draft) => {
  if (draft.nodes.length > 2) return needless("the majority decides which side of a split serves");
  if (draft.choices.ping !== undefined) return taken("arbitration.targets, as --ping gives them");
  const problems = options.slice(name === "ping_group" ? 1 : 0).flatMap((host) => {
    const ip = parseAddress(host) === null ? (draft.around.addressesOf(host)[0] ?? "") : host;
    const address = parseAddress(ip);
    if (address === null) {
      draft.questions.push(`the address of ${host}, which /etc/hosts lacks: --ping ADDRESS for every target`);
      return [];
    }
    const isNode = draft.nodes.some((node) => node.interfaces.some((each) => each.addresses[0]?.ip === ip));
    const why = isNode ? "is a node" : unfloatable(address, address.family === 4 ? 32 : 128);
    if (why !== null) return [`${host} ${why}`];
    if (ip !== host) draft.assumptions.push(`${host} is ${ip} (from /etc/hosts)`);
    draft.targets.add(ip);
    return [];
  });
  if (problems.length > 0)
    return impossible(`${problems.join(", ")}; only other devices are taken as targets`);
  return taken("arbitration.targets; a takeover needs answers from more than half of all targets");
};

const failback: Rule = ({ name, options: [value = ""] }, draft) => {
  const on = /^legacy$/i.test(value) || booleanOf(value);
  if (on === null) return impossible("expected on, off or legacy");
  draft.failback = name === "nice_failback" ? !on : on;
  return taken(`failback: ${draft.failback ? "immediate" : "never"}`);
};

const watchdog: Rule = ({ options: [device = ""] }, draft) => {
  if (draft.nodes.length <= 2)
    return impossible(
      "both nodes of a pair would reset in a split; the guard stops a hung daemon's services instead",
    );
  draft.watchdog = device;
  return taken("watchdog of each node: it now also resets a node that has lost its majority");
};

const respawn: Rule = ({ options }) => {
  const program = basename(options[1] ?? "");
  if (/^(ipfail|pingd)$/.test(program)) return needless("the daemon compares the nodes' pings itself");
  if (OWN_DAEMONS.test(program)) return needless("a part of heartbeat or Pacemaker");
  if (program === "dopd") return impossible("dopd needs heartbeat; give DRBD another fence-peer handler");
  return impossible("run a program that every node needs as a systemd unit with Restart=always");
};

const crm: Rule = (directive) =>
  usesCrm([directive])
    ? impossible(
        "the resources are in Pacemaker's CIB; list them with cibadmin -Q and add them as ocf members",
      )
    : needless("the resources are in haresources");

const all = (names: string, rule: Rule | Judgement): Record<string, Rule> =>
  Object.fromEntries(wordsOf(names).map((name) => [name, typeof rule === "function" ? rule : () => rule]));

export const DIRECTIVES: Readonly<Record<string, Rule>> = {
  node: ({ options }, { nodes }) =>
    taken(`nodes: ${options.map((host) => nodeNamed(nodes, host)?.name).join(", ")}`),
  udpport,
  serial,
  baud,
  watchdog,
  stonith: stonithFile,
  stonith_host: stonithHost,
  keepalive: time("heartbeat", "the default profile: a heartbeat every 200 ms"),
  deadtime: time("ttl", "the default profile: a lease ends after 1 s (or --keep-timing)"),
  warntime: time("warnAfter", "the default profile: status names a path that is late"),
  autojoin: ({ options }) =>
    options[0] === "none"
      ? needless("no node joins unasked")
      : better("a node joins by leasehold node invite"),
  ...all("bcast udp mcast mcast6 ucast ucast6", link),
  ...all("ping ping6 ping_group", ping),
  ...all("auto_failback nice_failback", failback),
  ...all("respawn failfast", respawn),
  ...all("crm pacemaker", crm),
  ...all("logfile debugfile logfacility", better("the journal, and leasehold log for the whole cluster")),
  ...all("realtime rtprio", better("the daemon runs at nice -20")),
  ...all("deadping", better("a node surrenders after three worse rounds of pings")),
  ...all("initdead", needless("a node that starts never assumes that its peer is off")),
  ...all("apiauth", needless("heartbeat's clients are gone; leasehold keys add gives rights")),
  ...all("debug", needless("reasons are always recorded; log.level in the node file gives more")),
  ...all("use_logd conn_logd_time syslogmsgfmt log_badpack", needless("the daemon logs to the journal")),
  ...all("coredumps coreroot use_apphbd memreserve", needless("systemd supervises the daemon")),
  ...all(
    "hopfudge msgfmt compression compression_threshold traditional_compression max_rexmit_delay " +
      "hbgenmethod uuidfrom normalpoll",
    needless("it tunes heartbeat's own protocol"),
  ),
  ...all(
    "crm_daemon_dir crmd_spawns_pengine record_config_changes record_pengine_inputs enable_config_writes",
    needless("it concerns Pacemaker only"),
  ),
  ...all("cluster", taken("the cluster's name, unless --cluster gives one")),
  ...all("env", impossible("set the variable in the script or unit that reads it")),
  ...all(
    "hbaping",
    impossible("ping targets are IP addresses; a filesystem member notices a lost disk itself"),
  ),
  ...all("quorum_server", impossible("make that machine a voter: leasehold node invite NAME --witness")),
};

function judge(directive: Directive, draft: Draft): Judgement {
  const { name, line, options } = directive;
  const rule = entryOf(DIRECTIVES, name);
  if (rule === undefined)
    return impossible("heartbeat has no such directive and no continued lines; mend the line");
  if (options.length === 0) return impossible("it has no value");
  const later = SINGLE.test(name) && draft.directives.find((each) => each.name === name && each.line > line);
  return later ? needless(`line ${later.line} replaces it`) : rule(directive, draft);
}

/** Leaves out whatever may be a password. An unknown line may be the wrapped end of `stonith_host`. */
function shown(directive: Directive, previous: Directive | undefined): string {
  const { name, options } = directive;
  if (entryOf(DIRECTIVES, name) === undefined) {
    const wrapped = previous && (/^stonith/.test(previous.name) || !entryOf(DIRECTIVES, previous.name));
    return wrapped ? "..." : `${/^\w*/.exec(name)?.[0]} ...`;
  }
  if (name.startsWith("stonith")) return shownOf(directive);
  const kept = name === "env" ? 0 : /^(respawn|failfast)$/.test(name) ? 2 : options.length;
  return [name, ...options.slice(0, kept), ...(kept < options.length ? ["..."] : [])].join(" ");
}

export function takeDirectives(draft: Draft): void {
  for (const [at, directive] of draft.directives.entries()) {
    const text = shown(directive, draft.directives[at - 1]);
    const judgement = noteCut(judge(directive, draft), directive.cut);
    draft.findings.push({ file: "ha.cf", line: directive.line, text, ...judgement });
  }
}
