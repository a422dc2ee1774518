/** The entry point of the machine thread. Each import costs every node memory. */

import { type MessagePort, parentPort } from "node:worker_threads";
import { inSubnet } from "../../../consensus/ledger/subnet.ts";
import { messageOf } from "../../../errors.ts";
import { createAddresses } from "../../../network/addresses.ts";
import { keepAddressOrder } from "../../../network/addressorder.ts";
import { createAnnouncer } from "../../../network/announce.ts";
import { bootNow } from "../../../network/kernel/clock.ts";
import { rankBelowEngine } from "../../../network/kernel/priority.ts";
import { readLinks } from "../../../network/links.ts";
import { subnetsOn } from "../../../network/port.ts";
import { ProvisionalAddresses } from "../../../network/provisional.ts";
import { Upkeep } from "../../../network/upkeep/upkeep.ts";
import { activatorsOf } from "../../../services/agents/activators.ts";
import { createCheckRunner } from "../../../services/agents/checkrunner.ts";
import { createRunner } from "../../../services/runner.ts";
import type { HolderEvent } from "../../../services/types.ts";
import { openPolledInterfaces } from "../../interfaces/threadside.ts";
import { Machine } from "../actions.ts";
import { serviceOf } from "../names.ts";
import { readRecord, recordIn } from "../ownedaddresses.ts";
import type { FromMachine, MachineCalls, MachineSettings, ToMachine } from "./protocol.ts";
import { Signals } from "./signals.ts";
import { StartChecks } from "./startchecks.ts";

const port = parentPort as MessagePort;
const events: HolderEvent[] = [];

function flush(): void {
  if (events.length > 0) port.postMessage({ type: "events", events: events.splice(0) } satisfies FromMachine);
}

function feed(event: HolderEvent): void {
  if (events.push(event) === 1) setImmediate(flush);
}

function post(message: FromMachine): void {
  flush();
  port.postMessage(message);
}

const log = (level: "info" | "warn", text: string, fields: Record<string, string> = {}): void =>
  post({ type: "log", level, fields, text });

function open(
  { node, runtime, data, secrets, diskNotes, bootId, cards, macTakeover = [], urgent }: MachineSettings,
  signals: Signals,
) {
  if (urgent) rankBelowEngine();
  const addresses = createAddresses();
  // The engine records an address before it asks for the addition (M5).
  const recorded = (): string[] => readRecord(recordIn(runtime), bootId);
  const floats = (ip: string): boolean => recorded().includes(ip);
  const provisionals = new ProvisionalAddresses();
  const order = keepAddressOrder(cards, recorded, (work) => machine.inOrder(work));
  const announcer = createAnnouncer();
  const checkRunner = createCheckRunner({
    node,
    runtimeDirectory: runtime,
    onTrouble: (text) => log("warn", text),
  });
  const startChecks = new StartChecks();
  const runner = createRunner({
    node,
    runtimeDirectory: runtime,
    dataDirectory: data,
    secretsDirectory: secrets,
    diskNotes,
    onOutput: (service, output) => log("info", `${service}: ${output}`, { service, output }),
    onTrouble(service, text) {
      log("warn", `${service}: ${text}`, { service });
      feed({ type: "service-trouble", ...serviceOf(service), text });
    },
    beforeUnitStart: (...start) => startChecks.require(...start),
    onMounts: (mounts) => feed({ type: "mounts", mounts }),
    now: bootNow,
  });
  runner.onExit((name, why, byGuard, cause = "other") =>
    feed({ type: "service-exited", ...serviceOf(name), why, byGuard, cause }),
  );
  runner.onDoubt((name) => feed({ type: "service-doubted", ...serviceOf(name) }));
  runner.onReturn((name) => feed({ type: "service-returned", ...serviceOf(name) }));
  const polled = openPolledInterfaces({
    node,
    runtime,
    cards,
    inOrder: (work) => machine.inOrder(work),
    announce: (iface, ip) => announcer.announce(iface, ip),
    onSwitched: () => upkeep.follow(),
    // After the switch that it describes, because the engine then joins its multicast groups again.
    report: (report) =>
      machine.inOrder(() => {
        upkeep.polled(report.links);
        post({ type: "polled", report });
      }),
    log,
  });
  const interfaceFor = (ip: string) => {
    const primary = cards.find((iface) => subnetsOn(iface).some((own) => inSubnet(ip, own)));
    return primary === undefined ? null : polled.carrying(primary);
  };
  const upkeep = new Upkeep({
    cards,
    addresses,
    announcer,
    takeovers: macTakeover,
    floats,
    interfaceFor,
    inOrder: (work) => machine.inOrder(work),
    claimed: (ip, mac) => feed({ type: "network", change: { type: "address-claimed", ip, mac } }),
    note: log,
  });
  const machine: Machine = new Machine({
    upkeep,
    addresses,
    provisionals,
    announcer,
    runner,
    checkRunner,
    cards,
    links: readLinks,
    interfaceFor,
    now: bootNow,
    feed,
    schedule: (batch) =>
      setImmediate(() => {
        signals.unlessHalted(batch);
        flush();
      }),
  });
  const calls: MachineCalls = {
    running: () => runner.running(),
    reserve: (...wanted) => runner.reserve(...wanted),
    reserveDisks: runner.reserveDisks,
    seekDisks: runner.seekDisks,
    units: () => runner.units(),
    wrappedUnits: runner.wrappedUnits,
    foreignUnits: runner.foreignUnits,
    outsiders: () => runner.outsiders(),
    probe: runner.probe,
    survey: runner.survey,
    retune: runner.retune,
    poll: polled.poll,
    orderPort: () => order.port,
    reorder: order.came,
    unitStates: (units) => startChecks.unitStates(units),
    checkStartsOf: (groups) => startChecks.follow(groups),
    activatorsOf,
    startedUnits: runner.startedUnits,
    keepStartedUnits: runner.keepStartedUnits,
    keptUnits: runner.keptUnits,
    startedStrays: runner.startedStrays,
    unleasedAmong: runner.unleasedAmong,
    prepare: (ip) => machine.prepare(ip),
    ownersOf: (ips, neighbours) => machine.ownersOf(ips, neighbours),
  };
  // The process may outlive this thread, and Node.js does not know these sockets.
  process.once("exit", () => {
    polled.close();
    upkeep.close();
    announcer.close();
    order.close();
    provisionals.close();
    addresses.close();
  });
  const close = (): void => {
    runner.close();
    checkRunner.close();
    // The next process may be of a release that does not know them (M6).
    provisionals.removeAll(recorded);
  };
  return { machine, calls, signals, close };
}

async function answer(calls: MachineCalls, { id, name, args }: Extract<ToMachine, { type: "call" }>) {
  try {
    post({ type: "returned", id, value: await Reflect.apply(calls[name], calls, args) });
  } catch (error) {
    post({ type: "threw", id, message: messageOf(error) });
  }
}

let parts: ReturnType<typeof open>;

port.on("message", (message: ToMachine) => {
  if (message.type === "open") parts = open(message.settings, new Signals(message.signals));
  const { machine, calls, signals } = parts;
  signals.countMessage();
  switch (message.type) {
    case "open":
      return;
    case "actions":
      signals.unlessHalted(() => {
        for (const action of message.actions) machine.perform(action);
      });
      return;
    case "call":
      machine.inOrder(() => void answer(calls, message));
      return;
    case "close":
      parts.close();
      post({ type: "closed" });
      process.exit(0);
  }
});
post({ type: "loaded" });
