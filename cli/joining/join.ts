/** `leasehold join`: makes this machine a node, of a cluster that is being created or of a running one. */
import { LeaseholdError, messageOf } from "../../errors.ts";
import { print } from "../output.ts";
import { founded, joined, reportFounding, waitUntil } from "./arrival.ts";
import { CODE_VALID_MS, parseCode } from "./code.ts";
import { type Conversation, refused } from "./conversation.ts";
import { type Bundle, freePlaces, install, type MachineOptions, nodeFileOf, ownName } from "./files.ts";
import {
  carrierOf,
  type FoundInterface,
  findInterfaces,
  interfaceIn,
  listed,
  presentWarnings,
} from "./interfaces.ts";
import { launch } from "./launch.ts";
import type { Applicant, Offer } from "./messages.ts";
import { readPower } from "./power.ts";
import { answerProbes, probe } from "./probes.ts";
import { withQuestions } from "./questions.ts";
import { visit } from "./visit.ts";

export interface JoinOptions extends MachineOptions {
  readonly code?: string;
  readonly witness?: boolean;
  readonly power?: string;
}

export async function join(target: string, options: JoinOptions): Promise<void> {
  const question = { text: "The code", flags: "--code, or LEASEHOLD_CODE in the environment", hidden: true };
  const code = parseCode(options.code ?? (await withQuestions((ask) => ask(question))));
  const places = freePlaces(options);
  const interfaces = findInterfaces(options.card);
  print(listed(interfaces));
  const { conversation, offer } = await visit(target, code);
  try {
    const witness = offer.witness || options.witness === true;
    for (const warning of presentWarnings(interfaces, offer.floating)) print(warning);
    const carriers = witness ? [] : offer.floating.map((address) => carrierOf(interfaces, address));
    const addresses = addressesOn(offer, interfaces, conversation.local);
    const applicant = { ...(await introduce(offer, options)), witness, addresses };
    print(`Joining cluster ${offer.cluster} as ${applicant.name}.`);
    const bundle = await apply(conversation, offer, applicant);
    const paths = witness ? [] : bundle.addresses.flatMap((ip) => interfaceIn(interfaces, ip) ?? []);
    install(places, nodeFileOf(applicant.name, places, [...paths, ...carriers]), bundle);
    conversation.send({ type: "installed" });
  } catch (error) {
    conversation.close(messageOf(error));
    if (!(error instanceof LeaseholdError) || error.code !== "unreachable") throw error;
    throw refused(`${error.message}, and nothing was written here. See the prompt of ${offer.inviter}`);
  }
  // The inviter of a running cluster reports how the node is added.
  follow(conversation).catch((error: LeaseholdError) => {
    if (error.code === "refused") print(error.message);
  });
  try {
    const goal = offer.name === null ? founded : joined(offer.votes);
    const status = await waitUntil(goal, places, await launch(places));
    if (offer.name === null) return reportFounding(status);
    print(`\n${status.node} has joined cluster ${status.cluster} as a ${offer.votes ? "voter" : "learner"}.`);
    for (const warning of status.warnings) print(`Warning: ${warning}`);
    print("Next, install the groups' services here, and run: leasehold doctor");
  } finally {
    conversation.close();
  }
}

/** A machine behind a router uses the address from which it has reached the inviter. */
const addressesOn = ({ paths }: Offer, interfaces: readonly FoundInterface[], local: string) =>
  paths.map(({ ip }, path) => interfaceIn(interfaces, ip)?.addresses[0]?.ip ?? (path === 0 ? local : null));

async function introduce(offer: Offer, options: JoinOptions): Promise<Pick<Applicant, "name" | "power">> {
  const name = ownName(options.name ?? offer.name ?? undefined);
  const peer = offer.power;
  if (peer !== null)
    return { name, power: await withQuestions((ask) => readPower(name, options.power, peer, ask)) };
  if (options.power === undefined) return { name, power: null };
  throw new LeaseholdError(
    "invalid-argument",
    "--power is for a pair that is created with a power device; join without it, and add the device to the document",
  );
}

async function apply(conversation: Conversation, offer: Offer, applicant: Applicant): Promise<Bundle> {
  const own = new Set(applicant.addresses.filter((ip) => ip !== null));
  const stopAnswering = await answerProbes([...own], offer.ports);
  conversation.send({ type: "application", applicant });
  return follow(conversation).finally(stopAnswering);
}

/** Prints the inviter's notes and runs its probes, until a bundle arrives. */
async function follow(conversation: Conversation): Promise<Bundle> {
  for (;;) {
    const message = await conversation.expect(["note", "probe", "bundle"], CODE_VALID_MS);
    if (message.type === "bundle") return message.bundle;
    if (message.type === "note") print(message.text);
    else conversation.send({ type: "probed", failed: await probe(message.probes) });
  }
}
