/** Notices that this node was removed from the cluster while its daemon runs. */
import type { Logger } from "pino";
import type { NodeId } from "../consensus/core/types.ts";
import type { Ledger } from "../consensus/ledger/types.ts";

/** Stays true for good: a removed name is never used again. */
export const isRemoved = (ledger: Ledger, self: NodeId): boolean => ledger.retired.has(self);

export const describeRemoval = (self: NodeId): string =>
  `${self} was removed from the cluster: it holds nothing and is given nothing any more; ` +
  "once `node remove` has ended, stop this daemon for good (systemctl disable --now leaseholdd), " +
  "or give this machine a new name and an empty data folder and add it";

/** Calls back once, when the node is removed. Returns a function that stops listening. */
export function followRemoval(
  self: NodeId,
  ledger: () => Ledger,
  onChange: (listener: () => void) => () => void,
  removed: () => void,
): () => void {
  let notified = false;
  const look = (): void => {
    if (notified || !isRemoved(ledger(), self)) return;
    notified = true;
    stop();
    removed();
  };
  const stop = onChange(look);
  look();
  return stop;
}

/** On removal, logs a warning and makes `streams` dial less often. */
export function reportRemoval(
  self: NodeId,
  replica: { readonly ledger: Ledger },
  onChange: (listener: () => void) => () => void,
  streams: { seldom(): void },
  log: Logger,
): () => void {
  return followRemoval(
    self,
    () => replica.ledger,
    onChange,
    () => {
      log.warn(describeRemoval(self));
      streams.seldom();
    },
  );
}
