/**
 * The API thread. It loads no native module, so its end cannot harm the engine.
 *
 * Do not move or rename this file. A running daemon loads it by path when it starts the thread again.
 */
import { getPriority, setPriority } from "node:os";
import { parentPort, workerData } from "node:worker_threads";
import { type Api, serveApi } from "../../api/server.ts";
import { WINDOW } from "../../api/thread/batches.ts";
import { Bridge } from "../../api/thread/bridge.ts";
import { sharedChanges, sharedWatches } from "../../api/thread/fanout.ts";
import { version } from "../../configuration/version.ts";
import { assert } from "../../errors.ts";
import { unpackStatus } from "../status/packed.ts";
import { askOverApi } from "./otherapis.ts";
import type { ApiObjects, ApiSettings, EngineObjects } from "./port.ts";

/** Far behind heartbeats, but a busy machine must still renew the leases of applications. */
const NICE = -5;

assert(parentPort !== null, "the API runs in a worker thread");
// The two threads would misread each other.
if (workerData !== version())
  throw new Error(
    `${version()} is installed and ${workerData} still runs; run \`systemctl reload leaseholdd\``,
  );
const bridge = new Bridge<EngineObjects>(parentPort);
const daemon = bridge.remote("daemon");
const isBusy = (): boolean => bridge.backlog > WINDOW;
let server: Api | null = null;
let otherApis: ReturnType<typeof askOverApi> | null = null;

async function open(settings: ApiSettings): Promise<void> {
  // On Linux this concerns the calling thread only.
  if (getPriority() < NICE) setPriority(NICE);
  const { ca, certificate, key } = settings.tls;
  otherApis = askOverApi({ ca, cert: certificate, key });
  server = await serveApi({
    ...settings,
    view: bridge.remote("view", {
      onChange: sharedChanges(bridge.remote("view").onChange),
      status: async () => unpackStatus(await bridge.remote("view").packedStatus()),
    }),
    leases: bridge.remote("leases", {
      watch: sharedWatches(bridge.remote("leases").watch),
      onLeaderless: sharedChanges(bridge.remote("leases").onLeaderless),
    }),
    note: daemon.note,
    // Anybody can cause refusals, so they must not pile up here.
    onRefused: (reason, from, why) => {
      if (!isBusy()) void daemon.onRefused(reason, from, why);
    },
    processBehind: daemon.processBehind,
    isBusy,
  });
}

bridge.offer({
  api: {
    ready: () => {},
    open,
    listenAt: (addresses) => server?.listenAt(addresses),
    askGroups: async (target) => (await otherApis?.ask(target)) ?? new Map(),
    close: async () => {
      otherApis?.close();
      await server?.close();
    },
  },
} satisfies ApiObjects);
