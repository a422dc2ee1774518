/** `leasehold create`: founds a cluster with the machines that join. Nothing is written until all are there. */
import { formatCidr, inSubnet, parseCidr } from "../../configuration/addresses.ts";
import { DEFAULT_PORTS } from "../../configuration/cluster.ts";
import { LeaseholdError } from "../../errors.ts";
import { type Authority, makeHeartbeatKey, newAuthority } from "../../identity/authority.ts";
import { formatHeartbeatKeys } from "../../identity/identity.ts";
import { makeNodeKeys } from "../../identity/nodekeys.ts";
import { writePermit } from "../../identity/permit.ts";
import { print } from "../output.ts";
import { founded, reportFounding, waitUntil } from "./arrival.ts";
import { refused } from "./conversation.ts";
import {
  checkName,
  freePlaces,
  install,
  type MachineOptions,
  nodeFileOf,
  ownName,
  showFile,
} from "./files.ts";
import { Gathering, type GatheringDeps } from "./gathering.ts";
import {
  type Cidr,
  carrierOf,
  defaultRoute,
  type FoundInterface,
  findInterfaces,
  interfaceIn,
  isUsable,
  listed,
  presentWarnings,
} from "./interfaces.ts";
import { launch } from "./launch.ts";
import type { Applicant, Offer } from "./messages.ts";
import { askAboutPair, type PairOptions } from "./pair.ts";
import { addressesAmong, documentOf, type Plan, sharedPaths } from "./plan.ts";
import { wiringOf } from "./power.ts";
import { answerProbes, probeFrom } from "./probes.ts";
import { withQuestions } from "./questions.ts";
import { openReception } from "./reception.ts";

export interface CreateOptions extends MachineOptions, PairOptions {
  readonly nodes: number;
  readonly address?: readonly string[];
  readonly group?: string;
  readonly profile?: string;
  readonly port?: number;
}

/** An earlier clock was never set. Certificates from it would expire as soon as it is. */
const CLOCK_MIN = Date.UTC(2025, 0);

export async function create(cluster: string, options: CreateOptions): Promise<void> {
  const { places, plan, own, interfaces } = await prepare(cluster, options);
  const authority = await newAuthority();
  const heartbeatKeys = formatHeartbeatKeys([makeHeartbeatKey()]);
  const bundleFor: GatheringDeps["bundleFor"] = async (founders, founder) => {
    const addresses = addressesAmong(founders, founder);
    const node = { name: founder.name, addresses, keepsAuthority: !founder.witness };
    const { passwords } = wiringOf(founders, plan.secrets);
    const keys = await makeNodeKeys(authority, heartbeatKeys, node);
    return { document: documentOf(plan, founders), addresses, keys, passwords };
  };
  const installOwn = async (founders: readonly Applicant[]): Promise<void> => {
    const paths = sharedPaths(founders).map((path) => interfaces[path]!);
    const carriers = plan.floating.map((address) => carrierOf(interfaces, address));
    install(places, nodeFileOf(own.name, places, [...paths, ...carriers]), await bundleFor(founders, own));
  };
  const soFar = documentOf(plan, [own]);
  const paths = interfaces.map(({ addresses }) => addresses[0]!);
  const stopAnswering = await answerProbes(
    paths.map(({ ip }) => ip),
    DEFAULT_PORTS,
  );
  try {
    if (plan.size === 1) {
      await installOwn([own]);
      writePermit(places.secrets);
    } else {
      showFile(`${places.config} will be`, nodeFileOf(own.name, places, interfaces));
      showFile(`${places.document} will be, with the machines that join`, soFar);
      const deps = { plan, own, bundleFor, probe: probeFrom, say: print };
      await gather(deps, { authority, paths, port: options.port, installOwn });
    }
  } finally {
    stopAnswering();
  }
  reportFounding(await waitUntil(founded, places, await launch(places)));
}

/** Checks the options and this machine, and asks the questions. */
async function prepare(cluster: string, options: CreateOptions) {
  checkName(cluster, "the cluster's name");
  const group = checkName(options.group ?? cluster, "the group's name");
  const name = ownName(options.name);
  const floating = (options.address ?? []).map(readFloating);
  if (options.nodes !== 2 && (options.ping !== undefined || options.power !== undefined))
    throw new LeaseholdError("invalid-argument", "--ping, --power and --no-power are for --nodes 2");
  const places = freePlaces(options);
  if (Date.now() < CLOCK_MIN)
    throw refused(`this machine's clock says ${new Date().toISOString()}; set it: timedatectl set-ntp true`);
  const interfaces = choosePaths(findInterfaces(options.card), floating);
  const pair = options.nodes === 2 ? await withQuestions((ask) => askAboutPair(options, name, ask)) : null;
  const size = options.nodes === 2 && pair === null ? 3 : options.nodes;
  const { profile } = options;
  const targets = pair?.targets ?? null;
  const plan: Plan = { cluster, size, group, floating, profile, targets, secrets: places.secrets };
  const addresses = interfaces.map((each) => each.addresses[0]!.ip);
  const own: Applicant = { name, witness: false, addresses, power: pair?.power ?? null };
  return { places, plan, own, interfaces };
}

function readFloating(text: string): Cidr {
  const cidr = parseCidr(text);
  if (cidr !== null) return cidr;
  const expected = "expected an unused address with its prefix length, such as 10.0.0.100/24";
  throw new LeaseholdError("invalid-argument", `--address ${text}: ${expected}`);
}

/** One interface for each subnet. The first is the one on which the other machines are expected. */
function choosePaths(all: readonly FoundInterface[], floating: readonly Cidr[]): FoundInterface[] {
  const carriers = floating.map((address) => {
    const carrier = carrierOf(all, address);
    const { prefix } = carrier.addresses.find((own) => inSubnet(address.ip, own))!;
    if ([prefix, address.ip.includes(":") ? 128 : 32].includes(address.prefix)) return carrier;
    const text = `--address ${formatCidr(address)}: the subnet of ${carrier.name} is a /${prefix}; use that length`;
    throw new LeaseholdError("invalid-argument", text);
  });
  const { dev } = defaultRoute();
  const ranked = [...new Set([...carriers, ...all.filter(({ name }) => name === dev), ...all])].filter(
    isUsable,
  );
  if (ranked.length === 0) throw refused(`no interface is up and has a stationary address. ${listed(all)}`);
  print(listed(all));
  for (const warning of presentWarnings(all, floating)) print(warning);
  return ranked.filter((each) => interfaceIn(ranked, each.addresses[0]!.ip) === each);
}

interface Inviter {
  readonly authority: Authority;
  readonly paths: readonly Cidr[];
  readonly port: number | undefined;
  readonly installOwn: (founders: readonly Applicant[]) => Promise<void>;
}

async function gather(deps: GatheringDeps, { authority, paths, port, installOwn }: Inviter): Promise<void> {
  const { plan, own } = deps;
  const gathering = new Gathering(deps);
  const offer: Offer = {
    cluster: plan.cluster,
    inviter: own.name,
    name: null,
    witness: false,
    votes: true,
    paths,
    floating: plan.floating,
    ports: DEFAULT_PORTS,
    power: own.power?.fields ?? null,
  };
  const admit = gathering.admit.bind(gathering);
  const reception = await openReception({ authority, host: paths[0]!.ip, port, offer, admit, say: print });
  try {
    const others = plan.size === 2 ? "the other machine" : `each of the ${plan.size - 1} other machines`;
    print(`\nWithin an hour, run this as root on ${others}:\n\n    ${reception.line}\n`);
    if (plan.size > 2) print("Add --witness on a small machine that shall only vote.");
    print(`Waiting on TCP port ${reception.port}. Ctrl-C cancels, and leaves nothing behind.`);
    await installOwn(await Promise.race([gathering.complete, reception.expired]));
    await Promise.race([gathering.deliver(), reception.expired]);
  } finally {
    reception.close();
  }
}
