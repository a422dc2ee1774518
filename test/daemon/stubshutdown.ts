/** The shutdown of a daemon whose parts are stubs, except those in `own`. */
import { createShutdown, type Shutdown, type Started } from "../../daemon/restart/shutdown.ts";

const part = {
  close: () => {},
  flush: async () => {},
  write: async () => {},
  keepNetdevTablesOnly: () => {},
};
const NAMES = ["front", "listeners", "audit", "store", "gate", "thread"];

export function stubShutdown(own: { readonly [Part in keyof Shutdown]?: unknown }): Started {
  const ends = {
    ...Object.fromEntries(NAMES.map((name) => [name, part])),
    loop: { handOver: async () => ({}), stop: () => {}, toReplica: () => {} },
    replica: { ledger: { document: null }, timing: { ttl: 0, heartbeat: 0 }, levelInLog: 1 },
    log: { info: () => {}, warn: (text: string) => void process.stderr.write(`${text}\n`) },
    manager: { environment: {}, mainProcess: () => {}, heard: async () => {} },
    sweeper: { handOn: () => null, close: () => {} },
    transports: [],
    sockets: [],
    isCompleting: () => false,
    onEnding: () => {},
    ...own,
  };
  return createShutdown(ends as unknown as Shutdown);
}
