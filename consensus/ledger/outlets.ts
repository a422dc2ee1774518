/** What the cluster has learnt about the outlets of its nodes (F10). */
import type { Millis, NodeId } from "../core/types.ts";
import type { FenceDeviceSpec } from "./devices.ts";
import { nodeSpecOf } from "./query.ts";
import { refuse } from "./refuse.ts";
import type { ClusterDocument, Ledger, LedgerEvent, Outlet } from "./types.ts";

/**
 * off: it read as off while the node ran. on: it has read as on since, which only ends that record.
 * wrong: the node ran on when it was switched off. proven: the node went off and came back with it.
 * failed: a test could not switch it off. That ends a pass, and is no doubt. obeyed: a later shot could, or a test
 * whose pass has ended.
 * unheeded: the node itself says that it would outlast the device's "off". heeded: that has ended.
 */
export type Finding = "off" | "on" | "wrong" | "proven" | "failed" | "obeyed" | "unheeded" | "heeded";
export type Verdict = Exclude<Finding, "on" | "failed" | "obeyed" | "heeded">;
export type Doubt = Exclude<Verdict, "proven">;

export const isDoubt = (verdict: Verdict | null): verdict is Doubt =>
  verdict !== null && verdict !== "proven";

/** The outlet of what a node says about itself. That record replaces no other. */
export const WHOLE_DEVICE = "";

const LAST_SHOT = ", last shot";
/** A shot that fails outside a test has a record of its own, because a passing fault must not end a pass. */
export const lastShotBy = ({ device, outlet }: Outlet): Outlet => ({
  device,
  outlet: outlet + LAST_SHOT,
});

export const endsPass = ({ finding, outlet }: OutletRecord): boolean =>
  finding === "obeyed" && !outlet.endsWith(LAST_SHOT);

export interface PlacedOutlet extends Outlet {
  readonly node: NodeId;
  /** The device's address, and on a second line its other settings. Its name and its times are left out. */
  readonly place: string;
}

export interface OutletRecord extends PlacedOutlet {
  readonly finding: Finding;
  readonly test?: TestTerms;
}

/** What a passed test has relied on. With less, the node might run on after its "off". */
export interface TestTerms {
  /** How many outlets its level had. Each has a record of its own. */
  readonly outlets: number;
  /** The outlets of other levels that might have kept the node running. Any other may be a new supply. */
  readonly alternatives?: readonly string[];
  readonly settle: Millis;
  /** How late the device was allowed to act. */
  readonly reach: Millis;
  /** An earlier test had failed, perhaps for the lack of these. */
  readonly hadFailed: boolean;
  /** How long the trials of an unknown agent have waited. With a longer `timeout`, it may answer otherwise. */
  readonly patience?: Millis;
  /** Of that agent's file. Another file has had no trials, but its outlet is still the right one. */
  readonly digest?: string;
  /** The nodes that have read it as off. A name or an agent may lead any other to another device. */
  readonly readers?: readonly string[];
  /** The number of the plug that the outlet's name has meant. A name can pass to another. */
  readonly plug?: string;
}

export type OutletCommand = { readonly type: "outlet" } & OutletRecord;
export type OutletEvent = { readonly type: "outlet-found" } & OutletRecord;

/** The oldest records that count for no outlet give way beyond this number. */
const RECORDS_MAX = 256;
/** The device of a record that a later one has taken the place of. It counts only for its own settings. */
const SETTLED = "";

export function placed(
  document: ClusterDocument | null,
  node: NodeId,
  { device, outlet }: Outlet,
): PlacedOutlet {
  const spec = document?.devices?.find(({ name }) => name === device);
  return { node, device, outlet, place: spec === undefined ? device : placeOf(spec) };
}

export const recordOf = (
  document: ClusterDocument | null,
  node: NodeId,
  outlet: Outlet,
  finding: Finding,
): OutletRecord => ({ ...placed(document, node, outlet), finding });

const deviceOf = (document: ClusterDocument | null, { device }: Outlet): FenceDeviceSpec | undefined =>
  document?.devices?.find(({ name }) => name === device);

function timesOf(document: ClusterDocument | null, outlet: Outlet): Pick<TestTerms, "settle" | "reach"> {
  const spec = deviceOf(document, outlet);
  const settle = spec?.type === "lab" ? 0 : (spec?.settle ?? 0);
  return { settle, reach: Math.max(spec?.bound ?? 0, spec?.timeout ?? 0) };
}

/** The records of a level that has passed a test. */
export function proofsOf(
  document: ClusterDocument | null,
  node: NodeId,
  level: readonly Outlet[],
  termsOf: (spec: FenceDeviceSpec, outlet: Outlet) => Partial<TestTerms> = () => ({}),
): OutletRecord[] {
  return level.map((outlet) => {
    const spec = deviceOf(document, outlet);
    const more = spec && termsOf(spec, outlet);
    return {
      ...recordOf(document, node, outlet, "proven"),
      test: { outlets: level.length, ...timesOf(document, outlet), hadFailed: false, ...more },
    };
  });
}

function meets(document: ClusterDocument | null, asked: OutletRecord, test: TestTerms): boolean {
  const { settle, reach } = timesOf(document, asked);
  const isWhole = (document?.nodes.find(({ name }) => name === asked.node)?.power ?? [])
    .filter((level) => level.some((each) => isSameOutlet(recordOf(document, asked.node, each, "on"), asked)))
    .every(({ length }) => length >= test.outlets);
  return isWhole && settle >= test.settle && reach - settle >= test.reach - test.settle;
}

/** One device may answer on several of these, and to several agents. */
export const USUAL_PORT = /^(22|23|80|161|443|623|8006)$/;

/** An option can choose a system behind one address, and a login an account in a cloud. */
function placeOf(spec: FenceDeviceSpec): string {
  if (spec.type === "lab") return spec.socket;
  const { type, agent, address, port, user, passwordFile, options, secretFiles } = spec;
  const sorted = (values = {}) => Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1));
  const settings = [type, agent, user, passwordFile, sorted(options), sorted(secretFiles)];
  return `${address ?? agent} ${String(port ?? "").replace(USUAL_PORT, "")}\n${JSON.stringify(settings)}`;
}

/** They are the first list within the settings. */
const optionsOf = ({ place }: OutletRecord): string | undefined => /,(\[\]|\[\[.*?"\]\])/.exec(place)?.[1];

/** A device without `address` has its own in its options. */
function addressOf(record: OutletRecord): string {
  const option = (name: string) => new RegExp(`\\["${name}","(.*?)"\\]`).exec(optionsOf(record) ?? "")?.[1];
  const [, host = "", port = ""] = /^(.*?)(?: (\d*))?$/m.exec(record.place)!;
  const plainHost = (option("ip") ?? option("ipaddr") ?? host)
    .toLowerCase()
    .replace(/^(udp6:)?\[|[.\]]$/g, "");
  return `${plainHost} ${port || (option("ipport") ?? "").replace(USUAL_PORT, "")}`;
}

/** These say how to talk to a device. Any other option may choose a machine behind it. */
export const MANNER = new RegExp(
  "^(ip|ipaddr|ipport|port_as_ip|login|username|cipher|lanplus|privlvl|auth|ssl\\w*|ssh|snmp_\\w+|method|" +
    "\\w*timeout|delay|power_wait|retry_on)$",
);

const choicesOf = (record: OutletRecord): string =>
  [...(optionsOf(record) ?? "").matchAll(/\["(.*?)",".*?"\]/g)]
    .flatMap(([option, name = ""]) => (MANNER.test(name) ? [] : option))
    .join();

/** Many devices take several spellings for one outlet. */
export const plainOutlet = (outlet: string): string =>
  outlet
    .toLowerCase()
    .replace(/^0+(?=\d)|\b0+(?=\d+(:|$))/g, "")
    .replace(/^1:(?=\d+$)/, "");

export const isSameOutlet = (a: PlacedOutlet, b: PlacedOutlet): boolean =>
  a.node === b.node && a.outlet === b.outlet && a.place === b.place;

export const outletsOf = (document: ClusterDocument | null, node: NodeId): OutletRecord[] =>
  (document?.nodes.find(({ name }) => name === node)?.power ?? [])
    .flat()
    .map((outlet) => recordOf(document, node, outlet, "on"));

/**
 * The outlet's own record, and the later ones of a device that may be the same: it had this name or address, and
 * is not another of the node's devices.
 */
function recordsFor(
  records: readonly OutletRecord[],
  document: ClusterDocument | null,
  asked: OutletRecord,
): OutletRecord[] {
  const own = records.findIndex((each) => isSameOutlet(each, asked));
  const mayBeSame = (each: OutletRecord): boolean =>
    each.node === asked.node &&
    plainOutlet(each.outlet) === plainOutlet(asked.outlet) &&
    each.device !== SETTLED &&
    (each.device === asked.device || addressOf(each) === addressOf(asked)) &&
    !outletsOf(document, asked.node).some((other) => isSameOutlet(each, other));
  return records.filter((each, i) => i === own || (i > own && mayBeSame(each)));
}

/** What a test has needed follows the device as a doubt does. */
export const testOf = (
  records: readonly OutletRecord[],
  document: ClusterDocument | null,
  asked: OutletRecord,
) => recordsFor(records, document, asked).findLast(({ test }) => test !== undefined)?.test;

/** Doubt follows a device that may be the same, and a proof only one that is. */
function verdictOn(
  records: readonly OutletRecord[],
  document: ClusterDocument | null,
  asked: OutletRecord,
): Verdict | null {
  const known = recordsFor(records, document, asked);
  for (const doubt of ["wrong", "off", "unheeded"] as const)
    if (known.some(({ finding }) => finding === doubt)) return doubt;
  const test = testOf(records, document, asked);
  if (test !== undefined && !meets(document, asked, test)) return test.hadFailed ? "wrong" : null;
  if (test?.patience !== undefined && (deviceOf(document, asked)?.timeout ?? 0) > test.patience) return null;
  return known.some((each) => each.finding === "proven" && isSameOutlet(each, asked)) ? "proven" : null;
}

/** The nodes with an outlet that `next` would take out of the terms of its passed test. */
export function weakenedBy(
  records: readonly OutletRecord[],
  current: ClusterDocument | null,
  next: ClusterDocument,
): NodeId[] {
  const isWeakened = (asked: OutletRecord): boolean => {
    const test = testOf(records, next, asked);
    const before = outletsOf(current, asked.node).find((each) => testOf(records, current, each) === test);
    const wasSo = before !== undefined && test !== undefined && !meets(current, before, test);
    return test !== undefined && !meets(next, asked, test) && !wasSo;
  };
  return next.nodes.flatMap(({ name }) => (outletsOf(next, name).some(isWeakened) ? name : []));
}

/** As with sbd, whose agent only writes a message to these devices. Its node must have said that it reads them. */
const needsHeeding = (document: ClusterDocument | null, device: string): boolean =>
  document?.devices?.some(
    (spec) => spec.name === device && spec.type === "agent" && spec.options?.devices !== undefined,
  ) === true;

export function isYetToHeed(
  records: readonly OutletRecord[],
  document: ClusterDocument | null,
  node: NodeId,
  device: string,
): boolean {
  if (!needsHeeding(document, device)) return false;
  const asked = recordOf(document, node, { device, outlet: WHOLE_DEVICE }, "on");
  return !records.some((each) => each.finding === "heeded" && isSameOutlet(each, asked));
}

const hasPassedOnce = ({ finding }: OutletRecord): boolean => finding === "proven" || finding === "obeyed";

const isInDocument = (document: ClusterDocument | null, record: OutletRecord): boolean =>
  outletsOf(document, record.node).some((outlet) => isSameOutlet(record, outlet));

/** Whether the record shows that this outlet has switched another node off, which has lost it since. */
const isOfFormerOwner = (
  record: OutletRecord,
  document: ClusterDocument | null,
  asked: OutletRecord,
): boolean =>
  record.node !== asked.node &&
  hasPassedOnce(record) &&
  addressOf(record) === addressOf(asked) &&
  plainOutlet(record.outlet) === plainOutlet(asked.outlet) &&
  choicesOf(record) === choicesOf(asked) &&
  !isInDocument(document, record);

/** The other node whose test the outlet has passed last. That doubt is not recorded, so a correction ends it. */
export function formerOwnerOf(
  records: readonly OutletRecord[],
  document: ClusterDocument | null,
  asked: OutletRecord,
): NodeId | null {
  if (records.some((each) => hasPassedOnce(each) && isSameOutlet(each, asked))) return null;
  return records.find((each) => isOfFormerOwner(each, document, asked))?.node ?? null;
}

export const describeFormerOwner = (node: NodeId, former: NodeId): string =>
  `that outlet has switched ${former} off in its last test. ` +
  `Correct the document or, if it feeds ${node} now, run: leasehold fence test ${node} --really`;

/** What counts for the outlet. */
export function findingOf(
  records: readonly OutletRecord[],
  document: ClusterDocument | null,
  node: NodeId,
  { device, outlet }: Outlet,
): Verdict | null {
  if (records.length === 0) return null;
  const on = (outlet: string) =>
    verdictOn(records, document, recordOf(document, node, { device, outlet }, "on"));
  if (formerOwnerOf(records, document, recordOf(document, node, { device, outlet }, "on")) !== null)
    return "wrong";
  const own = on(outlet);
  return isDoubt(own) ? own : (on(WHOLE_DEVICE) ?? own);
}

/** Whether the last try with these settings could not switch the outlet off. */
export const hasFailed = (records: readonly OutletRecord[], asked: OutletRecord): boolean =>
  records.some((each) => each.finding === "failed" && isSameOutlet(each, asked));

/**
 * Returns `records` itself if the finding adds nothing. A reading never outweighs a switching. A finding replaces
 * only the record of the same settings, so a doubt returns with the settings that it was about.
 */
export function withFinding(
  records: readonly OutletRecord[],
  document: ClusterDocument | null,
  found: OutletRecord,
): readonly OutletRecord[] {
  const before = verdictOn(records, document, found);
  const isNew = {
    on: before === "off",
    off: before !== "off" && before !== "wrong",
    wrong: before !== "wrong",
    proven: true,
    failed: !isDoubt(before) && !hasFailed(records, found),
    obeyed: endsPass(found)
      ? !isDoubt(before) && records.some((each) => each.finding === "proven" && isSameOutlet(each, found))
      : hasFailed(records, found),
    unheeded: before !== "unheeded",
    heeded: before === "unheeded" || isYetToHeed(records, document, found.node, found.device),
  }[found.finding];
  if (!isNew) return records;
  // What a test has needed stands until another passes.
  const terms = testOf(records, document, found);
  const hadFailed = before === "wrong" || terms?.hadFailed === true;
  const test =
    found.test === undefined ? terms : { ...found.test, hadFailed: hadFailed || found.test.hadFailed };
  const isOutdated = (each: OutletRecord) =>
    found.finding === "proven" && isOfFormerOwner(each, document, found);
  const others = records.map((each): OutletRecord => (isOutdated(each) ? { ...each, finding: "on" } : each));
  return withRecord(others, document, { ...found, ...(test && { test }) });
}

/** The record takes the place of all that have counted for its outlet. */
function withRecord(
  records: readonly OutletRecord[],
  document: ClusterDocument | null,
  found: OutletRecord,
): OutletRecord[] {
  const inherited = recordsFor(records, document, found);
  const ofOthers = outletsOf(document, found.node)
    .filter((other) => other.device !== found.device && !isSameOutlet(other, found))
    .flatMap((other) => recordsFor(records, document, other));
  const kept = records
    .filter((each) => !isSameOutlet(each, found))
    .map((each) =>
      inherited.includes(each) && !ofOthers.includes(each) ? { ...each, device: SETTLED } : each,
    );
  return [...kept, found];
}

/** What is left of `failures` when these outlets have passed a test, without a record of that. */
export const afterPass = (
  failures: readonly OutletRecord[],
  document: ClusterDocument | null,
  passed: readonly OutletRecord[],
): readonly OutletRecord[] =>
  passed
    .flatMap((each) => [each, { ...each, ...lastShotBy(each) }])
    .reduce((left, each) => withRecord(left, document, each).slice(0, -1), failures);

/** A machine may return under another name, so what is known against its outlets passes to their next owner. */
export function withoutRemoved(
  records: readonly OutletRecord[],
  next: ClusterDocument,
  before: ClusterDocument | null,
): readonly OutletRecord[] {
  const isPresent = ({ node }: OutletRecord): boolean => next.nodes.some(({ name }) => name === node);
  const withShots = (document: ClusterDocument | null, node: NodeId): OutletRecord[] =>
    outletsOf(document, node).flatMap((each) => [each, { ...each, ...lastShotBy(each) }]);
  const outlets = next.nodes.flatMap(({ name }) => withShots(next, name));
  const isAlike = (a: OutletRecord, b: OutletRecord): boolean =>
    addressOf(a) === addressOf(b) && plainOutlet(a.outlet) === plainOutlet(b.outlet);
  // One address may serve several systems, which only their options tell apart.
  const isNeighbour = (outlet: OutletRecord, left: OutletRecord): boolean =>
    optionsOf(outlet) !== optionsOf(left) &&
    withShots(before, outlet.node).some((each) => isAlike(each, left));
  return records
    .filter(
      (each) => !isPresent(each) && ["wrong", "failed"].includes(each.finding) && each.device !== SETTLED,
    )
    .reduce<readonly OutletRecord[]>((all, left) => {
      const alike = outlets.filter((each) => isAlike(each, left));
      const same = alike.filter((each) => each.place === left.place || each.device === left.device);
      const likely = alike.filter(
        (each) => !isNeighbour(each, left) && verdictOn(records, next, each) === null,
      );
      const heirs = same.length > 0 ? same : likely;
      const hasPassedOn = heirs.some(
        (each) => optionsOf(each) === optionsOf(left) || each.device === left.device,
      );
      return heirs.reduce(
        (known, heir) => withFinding(known, next, { ...heir, finding: left.finding }),
        hasPassedOn ? all : all.concat(left),
      );
    }, records.filter(isPresent));
}

export const withoutPasses = (
  records: readonly OutletRecord[],
  isEnded: (record: OutletRecord) => boolean,
): OutletRecord[] =>
  records.map((each) => (each.finding === "proven" && isEnded(each) ? { ...each, finding: "obeyed" } : each));

/** Writes doubts and the terms of tests for the settings of a new revision, so that they follow the next one too. */
export function carriedInto(
  records: readonly OutletRecord[],
  next: ClusterDocument,
  before: ClusterDocument | null = null,
): readonly OutletRecord[] {
  if (records.length === 0) return records;
  // The revision may follow a change of the cables.
  const standing = withoutPasses(records, (each) => !isInDocument(next, each));
  return next.nodes
    .flatMap(({ name }) => outletsOf(next, name))
    .reduce(
      (all, asked) => {
        const known = recordsFor(all, next, asked);
        const own = known.find((each) => isSameOutlet(each, asked));
        const doubt = (["wrong", "off"] as const).find((kind) =>
          known.some(({ finding }) => finding === kind),
        );
        const test = testOf(all, next, asked);
        if ((doubt ?? test) === undefined || (known.length === 1 && own?.device === asked.device)) return all;
        return withRecord(all, next, {
          ...asked,
          finding: doubt ?? own?.finding ?? "on",
          ...(test && { test }),
        });
      },
      withoutRemoved(standing, next, before),
    );
}

export function recordOutlet(ledger: Ledger, command: OutletCommand): LedgerEvent[] {
  const { type: _, ...found } = command;
  if (nodeSpecOf(ledger, found.node) === null)
    return refuse(command, "unknown-node", `${found.node} is not a node of revision ${ledger.revision}.`);
  const { document } = ledger;
  const records = withFinding(ledger.outlets, document, found);
  if (records === ledger.outlets) return refuse(command, "duplicate", "That is known of the outlet.");
  const counts = (record: OutletRecord): boolean =>
    record.outlet === WHOLE_DEVICE ||
    outletsOf(document, record.node).some((outlet) => recordsFor(records, document, outlet).includes(record));
  const spare = records.length > RECORDS_MAX ? records.find((each) => !counts(each)) : undefined;
  ledger.outlets = records.filter((each) => each !== spare);
  return [{ type: "outlet-found", ...found }];
}

export function describeFinding(record: OutletRecord): string {
  const { node, device, outlet, finding } = record;
  const what = {
    off: `reads as off while ${node} runs, and proves nothing until it reads as on`,
    on: "reads as on again",
    wrong: `cannot be relied on to switch ${node} off, and is not used until a test proves it`,
    proven: `has switched ${node} off and on in a test`,
    failed: `has not switched ${node} off, or has hit another node`,
    obeyed: endsPass(record) ? `needs another test for ${node}` : `has switched ${node} off`,
    unheeded: `would read ${node} as off while it runs, and proves nothing`,
    heeded: `can stop ${node}, which says so itself`,
  };
  return `${device}${outlet === WHOLE_DEVICE ? "" : ` (${outlet})`} ${what[finding]}.`;
}
