/** The next process's way to the handover. It does all that it can while the previous one still serves (H1). */
import { setTimeout as sleep } from "node:timers/promises";
import type { Logger } from "pino";
import type { NodeFile } from "../../configuration/node.ts";
import { LeaseholdError } from "../../errors.ts";
import { loadSerialPackage } from "../../fencing/edges/serial.ts";
import type { Identity } from "../../identity/identity.ts";
import { addressesOn, readLinks } from "../../network/links.ts";
import type { Sweeper } from "../machine/sweeper.ts";
import { withCurrentAddresses } from "../paths/stalefiles.ts";
import { openStorage, openSweeper, putFirst, type Storage } from "../start/open.ts";
import { openStreams, type Streams } from "../start/peer-streams.ts";
import { tryGuard } from "./inherited.ts";
import { awaitInheritance, type Inherited, previousPlans, type Readiness } from "./nextprocess.ts";
import { planForPrevious } from "./older-releases.ts";
import { rehearseHandover, timeListing } from "./rehearsal.ts";

export interface Takeover extends Inherited {
  /** Null after 0.5.0 and before, which close both only with the handover. */
  readonly ahead: { readonly storage: Storage; readonly streams: Streams } | null;
  /** It knows no address yet. */
  readonly sweeper: Sweeper;
}

/** A peer that is off never answers, and the API is closed meanwhile. */
const GREETING_MS = 300;
const SWEEPER_START_MS = 5000;

/**
 * Resolves with the handover of the previous process. Throws LeaseholdError "guard-unsupported" or "refused" if
 * this process cannot take over, and the previous one then keeps running. Throws the errors of the store too.
 */
export async function takeOver(file: NodeFile, identity: Identity, log: Logger): Promise<Takeover> {
  const guard = await tryGuard(file);
  const sweeper = openSweeper(file, log);
  putFirst(file, log, "second");
  if (file.serial !== null) await loadSerialPackage();
  // It must end the previous sweeper before V (G11).
  if (await Promise.race([sweeper.started, sleep(SWEEPER_START_MS, "late", { ref: false })]))
    throw new LeaseholdError(
      "refused",
      `perl has not started the sweeper within ${SWEEPER_START_MS / 1000} s; try again when the machine is less busy`,
    );
  const rehearsal = await rehearseHandover(file, identity);
  const measures = { rehearsal, listing: timeListing() };
  const restart = previousPlans() ? null : await planForPrevious(file, identity, measures, log);
  const note = (level: "info" | "warn", text: string): void => log[level](text);
  let storage: Storage | undefined;
  let ahead: Takeover["ahead"] = null;
  const openAhead: Readiness["openAhead"] = async (part) => {
    storage ??= await openStorage({ file, note });
    if (part === "store") return;
    const current = withCurrentAddresses(file, storage.document, () => addressesOn(readLinks()));
    const streams = await openStreams({ file: current, identity, note }, storage);
    await streams.greeted(GREETING_MS);
    ahead = { storage, streams };
  };
  const { state, taken } = await awaitInheritance({ ...measures, openAhead });
  return { state: { ...state, ...(guard && { guard }), ...(restart && { restart }) }, taken, ahead, sweeper };
}
