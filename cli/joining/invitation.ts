/** Waits for one invited machine, gives it its files, and adds it to the running cluster. */
import { randomUUID } from "node:crypto";
import { readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseDocument } from "yaml";
import { type ClusterClient, connectCluster } from "../../client/cluster.ts";
import { formatCidr, inSubnet } from "../../configuration/addresses.ts";
import { interfaceFor, type NodeFile, readNode } from "../../configuration/node.ts";
import { messageOf } from "../../errors.ts";
import type { Authority } from "../../identity/authority.ts";
import { formatHeartbeatKeys, loadIdentity } from "../../identity/identity.ts";
import { hasAuthority, openIssuer } from "../../identity/issuing.ts";
import { makeNodeKeys } from "../../identity/nodekeys.ts";
import { loadSecretFile } from "../../identity/secrets.ts";
import { requester } from "../output.ts";
import { type Conversation, refused } from "./conversation.ts";
import type { Bundle } from "./files.ts";
import { INSTALL_MS } from "./gathering.ts";
import type { Applicant, Offer } from "./messages.ts";
import { checkDocument, VOTERS_MAX } from "./plan.ts";
import { isPasswordFile } from "./power.ts";
import { describeBlocked, probe, probeFrom, probesOf } from "./probes.ts";
import { openReception } from "./reception.ts";

export interface InvitationOptions {
  readonly config: string;
  readonly name: string;
  readonly witness?: boolean;
  /** The directory of `leasehold init`, for a cluster whose nodes do not keep the authority. */
  readonly authority?: string;
  readonly port?: number;
}

export interface InvitationHooks {
  readonly onOpen: (line: string, port: number) => void;
  readonly say: (text: string) => void;
  readonly cancelled: Promise<never>;
}

interface Context {
  readonly options: InvitationOptions;
  readonly file: NodeFile;
  readonly cluster: ClusterClient;
  readonly authority: Authority;
}

type Newcomer = Omit<Applicant, "addresses"> & { readonly addresses: readonly string[] };

/** Resolves when the machine votes. */
export async function runInvitation(options: InvitationOptions, hooks: InvitationHooks): Promise<void> {
  const { say } = hooks;
  const file = readNode(options.config);
  const authority = authorityOf(file, options.authority);
  const cluster = connectCluster(`unix:${join(file.runtime, "api.sock")}`);
  const context = { options, file, cluster, authority };
  try {
    const offer = await offerOf(context, say);
    const { promise: finished, resolve: finish } = Promise.withResolvers<void>();
    let taker: string | null = null;
    let used = false;
    const admit = async (applicant: Applicant, guest: Conversation): Promise<void> => {
      // Once keys have left, only the same machine may try again.
      if (used || (taker ?? guest.remote) !== guest.remote) throw refused(`${taker} has used this code`);
      const newcomer = checkApplicant(applicant, offer);
      const bundle = await examine(context, newcomer, guest);
      // The name may have been revoked since the invitation.
      await requireUnretired(cluster, newcomer.name);
      taker = guest.remote;
      guest.send({ type: "bundle", bundle });
      await guest.expect(["installed"], INSTALL_MS);
      used = true;
      finish(addNode(cluster, { ...newcomer, learner: !offer.votes }, guest, say));
    };
    const host = offer.paths[0]!.ip;
    const reception = await openReception({ authority, host, port: options.port, offer, admit, say });
    hooks.onOpen(reception.line, reception.port);
    await Promise.race([finished, reception.expired, hooks.cancelled]).finally(reception.close);
  } finally {
    cluster.close();
  }
}

function authorityOf({ secrets }: NodeFile, given: string | undefined): Authority {
  if (given === undefined && !hasAuthority(secrets)) {
    throw refused(
      "this node does not keep the cluster's authority. Invite on a node that is no witness. " +
        "If the keys came from `leasehold init`, name its directory with --authority DIR",
    );
  }
  const { authority, directory } = openIssuer(resolve(given ?? secrets));
  if (authority.certificate.trim() === loadIdentity(secrets).tls.ca.trim()) return authority;
  throw refused(`${directory} has the authority of another cluster`);
}

async function requireUnretired(cluster: ClusterClient, name: string): Promise<void> {
  if ((await cluster.listKeys()).retired.includes(name))
    throw refused(`${name} was removed from this cluster, or revoked; choose a name that no node has had`);
}

async function offerOf({ options, file, cluster }: Context, say: (text: string) => void): Promise<Offer> {
  const { name } = options;
  const document = checkDocument((await cluster.document(0)).yaml);
  if (document.nodes.some((node) => node.name === name)) {
    throw refused(
      `${name} is a node already. For a reinstalled machine, run \`leasehold node remove ${name}\` ` +
        "and invite it under a new name",
    );
  }
  await requireUnretired(cluster, name);
  const voters = document.nodes.filter(({ voter }) => voter).length;
  if (voters === 1 && document.arbitration === undefined)
    say(
      "Warning: with two voters, the loss of either stops all groups. Invite a third, or see two-nodes.md.",
    );
  const own = document.nodes.find((node) => node.name === file.node)?.addresses ?? [];
  if (own.length === 0 || own.some((ip) => ip.includes(":")))
    throw refused("an invitation needs a node whose paths are IPv4; use `keys add` and `node add` instead");
  const members = document.groups.flatMap((group) => group.members);
  // The guest needs an interface in those subnets in which this node has one.
  const isLocal = (ip: string): boolean =>
    file.cards.some(({ addresses }) => addresses.some((each) => inSubnet(ip, each)));
  return {
    cluster: document.cluster,
    inviter: file.node,
    name,
    witness: options.witness === true,
    votes: voters < VOTERS_MAX,
    paths: own.map((ip) => ({ ip, prefix: interfaceFor(file.cards, ip)?.stationary.prefix ?? 32 })),
    floating: members.flatMap((each) =>
      each.type === "address" && isLocal(each.ip) ? [{ ip: each.ip, prefix: each.prefix }] : [],
    ),
    ports: file.cluster.ports,
    power: null,
  };
}

function checkApplicant(applicant: Applicant, { name, paths, witness }: Offer): Newcomer {
  if (applicant.name !== name) throw refused(`this code is for a machine named ${name}; leave --name out`);
  const addresses = paths.map((path, at) => {
    const address = applicant.addresses[at];
    if (typeof address === "string") return address;
    throw refused(
      `the cluster also sends heartbeats on the network of ${formatCidr(path)}, where ${name} has no ` +
        "address. Give one of its interfaces a stationary address there, and join again",
    );
  });
  return { ...applicant, addresses, witness: witness || applicant.witness };
}

/** Checks the document with the newcomer, and the network. Returns the newcomer's files. */
async function examine(context: Context, newcomer: Newcomer, guest: Conversation): Promise<Bundle> {
  const { options, file, cluster, authority } = context;
  const { name, witness, addresses } = newcomer;
  const { ports } = file.cluster;
  const { leader, members } = await cluster.status();
  if (leader === "") throw refused("the cluster has no leader; join again when most of its voters are up");
  const edited = parseDocument((await cluster.document(0)).yaml);
  // As a learner, the newcomer cannot take itself for a founder (R13.3).
  const node = { name, addresses, voter: false, role: witness ? "witness" : undefined };
  edited.addIn(["nodes"], edited.createNode(node, { flow: true }));
  edited.set("ports", edited.createNode(ports, { flow: true }));
  const document = edited.toString({ lineWidth: 0, flowCollectionPadding: false });
  const { nodes } = checkDocument(document);

  const own = nodes.find((each) => each.name === file.node)?.addresses ?? [];
  const inward = own.flatMap((ip, path) => probesOf(ip, addresses[path]!, ports));
  // A running daemon answers no unsigned datagram.
  const outward = nodes
    .filter((each) => members.some((member) => member.name === each.name && member.alive))
    .flatMap((each) => each.addresses.flatMap((ip, path) => probesOf(addresses[path]!, ip, ports)))
    .filter(({ protocol }) => protocol === "TCP");
  const failed = (await Promise.all([probe(inward), probeFrom(guest, outward)])).flat();
  if (failed.length > 0) throw refused(`${describeBlocked(failed, nodes)} Then join again`);

  const heartbeatKeys = formatHeartbeatKeys(loadIdentity(file.secrets).heartbeatKeys);
  const keepsAuthority = !witness && options.authority === undefined;
  const keys = await makeNodeKeys(authority, heartbeatKeys, { name, addresses, keepsAuthority });
  // A witness fires no shot, but may be the one that is left to switch a machine on (F9).
  const files = readdirSync(file.secrets).filter(isPasswordFile);
  const passwords = Object.fromEntries(files.map((each) => [each, loadSecretFile(join(file.secrets, each))]));
  return { document, addresses, keys, passwords };
}

async function addNode(
  cluster: ClusterClient,
  { name, addresses, witness, learner }: Newcomer & { readonly learner: boolean },
  guest: Conversation,
  say: (text: string) => void,
): Promise<void> {
  const request = {
    node: name,
    addresses,
    witness,
    learner,
    other: "",
    requestId: randomUUID(),
    by: requester(),
  };
  try {
    const last = await cluster.changeNodes({ action: "add", ...request }, ({ stage, text, ok }) => {
      if (stage !== "wanted" && ok) say(text);
    });
    if (!last.ok) throw refused(last.text);
    guest.close();
  } catch (error) {
    const again = `leasehold node add ${name} ${addresses.join(" ")}${witness ? " --witness" : ""}`;
    const text = `${name} has its keys, but was not added: ${messageOf(error)}. On another node, run: ${again}`;
    guest.close(text);
    throw refused(text);
  }
}
