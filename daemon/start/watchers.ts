/** What follows changes of the network, the machine and the membership while a daemon runs. */

import { WHOLE_DEVICE } from "../../consensus/ledger/outlets.ts";
import { bootNow } from "../../network/kernel/clock.ts";
import { addressesOn, readLinks } from "../../network/links.ts";
import { allInterfaceNames } from "../../network/port.ts";
import { spotLocalMoves } from "../../network/standby/localmoves.ts";
import { openWatch } from "../../network/watch.ts";
import { firstQueries } from "../fence/firstqueries.ts";
import { directPolling } from "../interfaces/engineside.ts";
import { watchUnaddressed } from "../interfaces/unaddressed.ts";
import { patrol } from "../machine/patrol.ts";
import { whyStationary } from "../machine/stationary.ts";
import { orderOnThread } from "../machine/thread/addressorder.ts";
import type { NodeParts } from "../parts.ts";
import { reportRemoval } from "../removal.ts";
import { shareCounters } from "../status/droppedtraffic.ts";
import { shareActiveMembers } from "../storage/activemembers.ts";
import type { Opened } from "./nodeparts.ts";
import type { StartDeps } from "./open.ts";

export async function startWatchers(deps: StartDeps, opened: Opened, parts: NodeParts) {
  const { file, log, loop } = deps;
  const { replica, document, condition } = opened;
  const { gate, thread, ours, actions } = opened.machine;
  const { streams } = opened.transports;
  const isLocalMove = spotLocalMoves(file.cards, () => addressesOn(readLinks()));
  const teamed = allInterfaceNames(file.cards.filter(({ standby }) => standby !== undefined));
  const unaddressed = watchUnaddressed({
    cards: file.cards,
    addresses: () => watch.addresses(),
    floats: (ip) => ours.has(ip),
    report: (change) => actions.notified(change),
  });
  const watch = openWatch({
    cards: allInterfaceNames(file.cards),
    gate: gate.watched,
    order: orderOnThread(file.cards, thread),
    onChange: (change) => {
      // A renewal does not notice a new interface. An overrun has the holder verify the tables (L1).
      if (change.type === "link" && gate.lacksHook(change.card)) actions.notified({ type: "overrun" });
      // The polling reports these, after the local switch (L5).
      if (isLocalMove(change) || (change.type === "link" && teamed.includes(change.card))) return;
      // Reading all interfaces for each of a thousand floating addresses would stall the engine.
      if (!("ip" in change) || whyStationary(file.cards, change.ip) !== null) {
        condition.changed();
        unaddressed.changed();
      }
      actions.notified(change);
    },
  });
  unaddressed.changed();
  const stopPolling = startPolling(deps, opened);
  const { document: first, listedBootstrap } = opened.storage;
  const foreign = await patrol(
    file,
    {
      // A founder is ready for its first revision at once, so the scan before its start must judge that (G8).
      document: () => (document() === first ? (listedBootstrap ?? first) : document()),
      ledger: replica.ledger,
      calls: opened.transports.calls,
      validUntil: () => replica.confirmedUntil,
      heeds: (device, isHeeded) =>
        void parts.fencing.findings.note(
          parts.self,
          [{ device, outlet: WHOLE_DEVICE }],
          isHeeded ? "heeded" : "unheeded",
        ),
    },
    thread,
    ours,
    watch.addresses,
    loop,
    log,
    { ...deps, incarnation: opened.storage.incarnation, firstDocument: first },
  );
  const stopCounters = shareCounters(parts);
  const onChange = (listener: () => void) => loop.onChange(listener);
  const stopActive = shareActiveMembers(parts, onChange);
  const stopQueries = onChange(firstQueries(parts, opened.storage.incarnation));
  const stopPeers = opened.paths.stop;
  const stopRemoval = reportRemoval(file.node, replica, onChange, streams, log);
  return {
    watch,
    unaddressed,
    stopPolling,
    foreign,
    stopCounters,
    stopActive,
    stopQueries,
    stopPeers,
    stopRemoval,
  };
}

function startPolling({ file, log }: StartDeps, opened: Opened): () => void {
  const { replica, document, condition, machine } = opened;
  const { heartbeats, streams, events, keyring, afterHeartbeat } = opened.transports;
  return directPolling({
    self: file.node,
    cards: file.cards,
    document,
    reported: () => replica.ledger.cards,
    silenceOf: (peer, path) => heartbeats.silenceOf(peer, path),
    looksWell: (name) => condition.looksWell(name),
    thread: machine.thread,
    keyring,
    onHeartbeat: (listener) => {
      afterHeartbeat.add(listener);
      return () => afterHeartbeat.delete(listener);
    },
    now: bootNow,
    toHolder: (change) => machine.actions.notified(change),
    toStatus: (report) => {
      condition.polled(report);
      heartbeats.rejoin();
      streams.followMoves();
      events.emit("addresses");
    },
    warn: (text) => log.warn(text),
  });
}
