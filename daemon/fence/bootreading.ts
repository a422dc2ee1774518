/** A machine may have booted from another socket, so its outlets are read before it serves (F11). */
import { readFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isDoubt } from "../../consensus/ledger/outlets.ts";
import { currentSession, nodeSpecOf } from "../../consensus/ledger/query.ts";
import { SHOTS_FROM } from "../../consensus/ledger/shots.ts";
import type { Outlet } from "../../consensus/ledger/types.ts";
import { messageOf } from "../../errors.ts";
import type { EventLoop } from "../loop.ts";
import type { NodeParts } from "../parts.ts";
import { inspectOutlet } from "./outlets.ts";

const PAUSE_MS = 500;
const TRIES = 3;
/** A silent device delays the start by one timeout only. */
const REPEAT_WITHIN_MS = 5000;

export interface Boot {
  readonly runtime: string;
  readonly bootId: string;
  readonly incarnation: number;
}

const markOf = ({ runtime }: Boot): string => join(runtime, "outlets-read");

function wasRead(boot: Boot): boolean {
  try {
    return readFileSync(markOf(boot), "utf8") === boot.bootId;
  } catch {
    return false;
  }
}

/** One peer may lack a route. Nodes that boot together compete for a device that admits one session. */
async function read(parts: NodeParts, outlet: Outlet): Promise<void> {
  const { self, fencing, now } = parts;
  const end = now() + REPEAT_WITHIN_MS;
  for (let turn = 0; turn < TRIES && now() < end; turn++) {
    if (turn > 0) await sleep(PAUSE_MS * (1 + Math.random()), undefined, { ref: false });
    const { status } = await inspectOutlet(parts, self, outlet, turn);
    if (status !== null || isDoubt(fencing.findings.of(self, outlet))) return;
  }
}

/** Call it before the loop starts. The holder waits until the ledger has what the queries have found. */
export function readOutletsAfterBoot(
  parts: NodeParts,
  loop: Pick<EventLoop, "onChange" | "toHolder">,
  boot: Boot,
): void {
  if (wasRead(boot)) return;
  const { replica, self, fencing, log } = parts;
  const readAll = async (): Promise<void> => {
    const outlets = nodeSpecOf(replica.ledger, self)?.power?.flat() ?? [];
    await Promise.allSettled(outlets.map((outlet) => read(parts, outlet)));
    while (replica.ledger.level >= SHOTS_FROM && !(await fencing.findings.record()))
      await sleep(PAUSE_MS, undefined, { ref: false });
    loop.toHolder({ type: "outlets", areRead: true });
    await writeFile(markOf(boot), boot.bootId).catch((error: unknown) =>
      log.warn(`the next daemon will read this machine's outlets again: ${messageOf(error)}`),
    );
  };
  loop.toHolder({ type: "outlets", areRead: false });
  // With its own session, the node has also applied the revisions that it has missed.
  const stop = loop.onChange(() => {
    if (currentSession(replica.ledger, self)?.id.incarnation !== boot.incarnation) return;
    stop();
    queueMicrotask(() => void readAll());
  });
}
