/** The restart and the shutdown of a daemon whose parts are stubs, except those in `own`. */

import { randomUUID } from "node:crypto";
import { tmpdir } from "node:os";
import { nodeId } from "../../consensus/core/types.ts";
import { createLedger } from "../../consensus/ledger/apply.ts";
import type { Started } from "../../daemon/process/signals.ts";
import type { Readiness } from "../../daemon/restart/nextprocess.ts";
import { type RestartDeps, Restarts } from "../../daemon/restart/restarts.ts";
import { createEnding, type Shutdown } from "../../daemon/restart/shutdown.ts";
import { createHolder } from "../../services/holder.ts";

const part = {
  close: () => {},
  call: async () => {},
  flush: async () => {},
  write: async () => {},
  keepNetdevTablesOnly: () => {},
};
const NAMES = ["front", "streams", "listeners", "audit", "store", "gate", "thread"];

/** Of a next process that has no store. */
export const STUB_READINESS: Readiness = {
  rehearsal: 0,
  listing: { took: 0, entries: 1 },
  openAhead: async () => {},
};

export const stubReplica = () => ({
  self: "n1",
  session: { incarnation: 1 },
  ledger: createLedger(),
  timing: { ttl: 0, heartbeat: 0 },
  levelInLog: 1,
  owedPower: () => [],
  configurations: [],
  arbitration: { phase: "off", peer: null },
  handOverPair: () => null,
});

export function stubShutdown(own: { readonly [Part in keyof Shutdown]?: unknown }): Started {
  const parts = {
    ...Object.fromEntries(NAMES.map((name) => [name, part])),
    loop: { handOver: async () => ({}), stop: () => {}, toReplica: () => {}, leaveStore: () => {} },
    replica: stubReplica(),
    proposer: {
      ledger: createLedger,
      propose: (_: unknown, done: (outcome: object) => void) => done({ ok: true, events: [] }),
    },
    log: { info: () => {}, warn: (text: string) => void process.stderr.write(`${text}\n`) },
    manager: { environment: {}, mainProcess: () => {}, heard: async () => {} },
    sweeper: { handOn: () => null, close: () => {} },
    file: { data: tmpdir(), runtime: tmpdir(), cards: [], cluster: { document: {}, ports: {} } },
    document: () => ({ nodes: [], groups: [] }),
    switching: new Map(),
    deviceAnswers: () => [],
    tryConnections: async () => ({ blocked: [], answering: [] }),
    transports: [],
    sockets: [],
    holder: createHolder({ self: nodeId("n1"), ttl: 1000, cards: [] }),
    ending: new AbortController(),
    ...own,
  };
  const ending = createEnding(parts as unknown as Shutdown);
  const loop = { onChange: () => () => {}, ...(parts.loop as object) };
  const restarts = new Restarts({ ...parts, loop } as unknown as RestartDeps, null);
  restarts.open(ending);
  return {
    shutdown: ending.shutdown,
    restart: (by) => void restarts.request({ requestId: randomUUID(), by, unattended: true }),
  };
}
