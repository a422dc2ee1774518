/** Follows the login sessions of members: orders them for a shutdown, and finds those that no guard would (G14). */
import { basename } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Millis } from "../../../consensus/core/types.ts";
import { messageOf } from "../../../errors.ts";
import { cgroupMount, isPopulated, processesIn } from "../cgroup.ts";
import { cgroupOf, processOf } from "../resources/strays.ts";
import { isPin } from "../storage/pin.ts";
import { hasSystemd } from "../systemctl.ts";
import { allScopes, canReadTags, memberOf, membersIn, scopesOfPodman } from "../tags.ts";
import { loginFactOf } from "./launchers.ts";
import { endOrderOnceEmpty, stopAfterDaemon } from "./sessionorder.ts";
import { isTagOf } from "./tasktags.ts";

const LOOK_MS: Millis = 1000;
/** The looks after its start at which a member's own tag is read. */
const TAG_LOOKS = [1, 2, 4, 8, 16];

const whyUntagged = (): string =>
  canReadTags()
    ? "it lacks its tag, as with a real-time policy or a timer slack of its own"
    : "the daemon lacks CAP_SYS_NICE";
const INSTEAD = "change the user by setpriv or User=, which open no session";

export interface SessionOwner {
  readonly name: string;
  /** An earlier release may have started it without a tag. */
  readonly isAdopted: boolean;
  cgroups(): readonly string[];
  isMain(pid: number): Promise<boolean>;
  isOver(): boolean;
  /** Whether a session that begins now is a part of a service that relies on its guard. */
  mustBeGuarded(): boolean;
  /** Its guard would not find this session. */
  lost(scope: string): void;
  refused(why: string): void;
  warn(text: string): void;
}

interface Watched {
  readonly owner: SessionOwner;
  looks: number;
  /** Its first process, if that had no tag at the last look. */
  untagged?: number | undefined;
}

interface Session {
  readonly owner: SessionOwner;
  readonly mustBeGuarded: boolean;
  untaggedLooks: number;
  isOrdered: boolean;
  hasWarned: boolean;
}

export class SessionWatch {
  readonly #runtimeDirectory: string;
  readonly #watched = new Map<string, Watched>();
  /** By scope. Null for a stranger's. */
  readonly #sessions = new Map<string, Session | null>();
  #isLooking = false;

  constructor(runtimeDirectory: string) {
    this.#runtimeDirectory = runtimeDirectory;
  }

  /** Watches the member until it is over. */
  add(owner: SessionOwner): void {
    if (!hasSystemd()) return;
    this.#watched.set(owner.name, { owner, looks: 0 });
    if (!canReadTags()) warnOfTag(owner);
    // Its sessions are older than its watch.
    for (const [scope, session] of owner.isAdopted ? this.#sessions : [])
      if (session === null) this.#sessions.delete(scope);
    if (!this.#isLooking) this.#lookLater();
  }

  #lookLater(): void {
    this.#isLooking = this.#watched.size > 0;
    const again = (): void => this.#lookLater();
    if (this.#isLooking) setTimeout(() => this.#look().then(again, again), LOOK_MS).unref();
  }

  async #look(): Promise<void> {
    for (const [name, watched] of this.#watched) {
      if (watched.owner.isOver()) this.#watched.delete(name);
      else if (TAG_LOOKS.includes(++watched.looks)) await nextTurn(this.#readTag(watched));
    }
    const scopes = new Set([...allScopes(), ...scopesOfPodman()]);
    for (const [scope, session] of this.#sessions)
      if (!scopes.has(scope) || session?.owner.isOver()) this.#sessions.delete(scope);
    for (const scope of scopes) {
      const session = this.#sessions.get(scope);
      // One that has begun before its tag may get that later (earlysessions.ts).
      if (
        session === null &&
        membersIn(this.#runtimeDirectory, scope).some((name) => this.#watched.has(name))
      )
        this.#sessions.delete(scope);
      if (session === null || !isPopulated(scope)) continue;
      // A session that ends before the next look, as that of a monitor, costs systemd nothing.
      if (session === undefined) this.#sessions.set(scope, await this.#sessionIn(scope));
      else if (this.#judge(scope, session) === "stays" && !session.isOrdered) await order(scope, session);
      await nextTurn();
    }
  }

  /** A process of a unit has no tag until systemd has prepared it, so one look proves nothing. */
  #readTag(watched: Watched): void {
    const { owner, untagged } = watched;
    if (owner.isAdopted || !canReadTags()) return;
    const pid = owner
      .cgroups()
      .flatMap(processesIn)
      .find((each) => !isPin(each));
    watched.untagged = pid !== undefined && memberOf(this.#runtimeDirectory, pid) === null ? pid : undefined;
    if (untagged === undefined || untagged !== watched.untagged) return;
    watched.looks = Number.POSITIVE_INFINITY;
    warnOfTag(owner);
  }

  async #sessionIn(scope: string): Promise<Session | null> {
    const [name] = membersIn(this.#runtimeDirectory, scope);
    const owner = name === undefined ? await this.#openerOf(scope) : this.#bearerOf(name);
    if (owner === undefined) return null;
    // A person who has logged in through a member does not speak for it.
    const mustBeGuarded = !owner.isAdopted && owner.mustBeGuarded() && loginFactOf(scope, "REMOTE") === "0";
    return {
      owner,
      mustBeGuarded,
      untaggedLooks: name === undefined ? 1 : 0,
      isOrdered: false,
      hasWarned: false,
    };
  }

  #bearerOf(tagged: string): SessionOwner | undefined {
    return [...this.#watched].find(([name]) => isTagOf(this.#runtimeDirectory, name, tagged))?.[1].owner;
  }

  /** Without a tag, only the descent of the process that has opened a session proves whose it is. */
  async #openerOf(scope: string): Promise<SessionOwner | undefined> {
    const leader = Number(loginFactOf(scope, "LEADER"));
    const parent = processesIn(scope).includes(leader) ? processOf(leader)?.parent : undefined;
    if (parent === undefined) return undefined;
    const owners = [...this.#watched.values()].map(({ owner }) => owner);
    if (parent === 1 || parent === process.pid)
      return owners[(await Promise.all(owners.map((each) => each.isMain(leader)))).indexOf(true)];
    const place = `${cgroupMount()}${cgroupOf(parent)}/`;
    return owners.find((each) => each.cgroups().some((cgroup) => place.startsWith(`${cgroup}/`)));
  }

  /** A process may end while its tag is read, so it takes two looks. */
  #judge(scope: string, session: Session): "stays" | "refused" {
    const { owner } = session;
    const isTagged = membersIn(this.#runtimeDirectory, scope).some((each) =>
      isTagOf(this.#runtimeDirectory, owner.name, each),
    );
    session.untaggedLooks = isTagged ? 0 : session.untaggedLooks + 1;
    if (session.untaggedLooks !== 2 || !basename(scope).startsWith("session-")) return "stays";
    const why = `no guard ends its login session ${basename(scope)}, because ${whyUntagged()}; ${INSTEAD}`;
    owner.lost(scope);
    if (session.mustBeGuarded) owner.refused(why);
    else owner.warn(why);
    return session.mustBeGuarded ? "refused" : "stays";
  }
}

const warnOfTag = (owner: SessionOwner): void =>
  owner.warn(`no guard would end a login session that it opens, because ${whyUntagged()}; ${INSTEAD}`);

async function order(scope: string, session: Session): Promise<void> {
  const why = await stopAfterDaemon(scope).then((obstacle) => {
    session.isOrdered = true;
    if (/\/libpod-(?!conmon)/.test(scope))
      endOrderOnceEmpty(scope).catch((error) => session.owner.warn(messageOf(error)));
    return obstacle;
  }, messageOf);
  if (why === null || session.hasWarned || !isPopulated(scope)) return;
  session.hasWarned = true;
  session.owner.warn(
    `a shutdown may end its ${basename(scope)} too early, so move the group before one: ${why}`,
  );
}
