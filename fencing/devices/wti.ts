/** The WTI network power switches (IPS, NPS): a telnet menu that admits one session at a time. */
import { setTimeout as sleep } from "node:timers/promises";
import type { RemoteDeviceSpec } from "../../consensus/ledger/devices.ts";
import { messageOf } from "../../errors.ts";
import { objectionsToAddress } from "./agent/parameters.ts";
import { checkNames, type Deadline, type Driver } from "./driver.ts";
import { readSecret } from "./secret.ts";
import { namesOf, type Plug, plugFor, plugsOf } from "./wti/plugs.ts";
import { Telnet } from "./wti/telnet.ts";

const TELNET_PORT = 23;
const PROMPT = /\b(?:IPS|NPS|TPS|NBB|RSM|MPC|VMR)> *$/;
const USER = /(?:login|login name|user ?name) ?: *$/i;
const PASSWORD = /password: *$/i;
const DENIED = /invalid password|login incorrect/i;
const CONFIRM = /\(Y\/N\):? *$/i;
const MORE = /Enter: .{0,80}$/;
const TRIES_MAX = 40;
const PAUSE_MIN_MS = 10;
const PAUSE_MAX_MS = 500;
const PAGES_MAX = 8;

export function wtiDriver(spec: RemoteDeviceSpec): Driver {
  return {
    switch: (outlet, action, deadline, expected) =>
      inSession(spec, deadline, async (telnet) => {
        // By number, so that exactly the plug is switched whose status is read.
        const plug = plugFor(await list(telnet), outlet);
        const { id } = plug;
        checkNames(namesOf(plug, outlet), action === "off" ? expected : { ...expected, spared: [] });
        telnet.send(`/${action} ${id},y`);
        let answer = await telnet.expect(PROMPT, CONFIRM);
        if (CONFIRM.test(answer)) {
          telnet.send("y");
          answer = await telnet.expect(PROMPT);
        }
        if (/^ *(?:invalid|access denied)/im.test(answer))
          throw new Error(`the switch refuses /${action} ${id}`);
      }),
    read: (outlet, deadline) =>
      inSession(spec, deadline, async (telnet) => {
        const plug = plugFor(await list(telnet), outlet);
        const { status } = plug;
        if (status === "off" || status === "on") return { status, ...namesOf(plug, outlet) };
        throw new Error(`the switch shows outlet ${outlet} as neither on nor off`);
      }),
  };
}

async function inSession<T>(
  spec: RemoteDeviceSpec,
  deadline: Deadline,
  work: (telnet: Telnet) => Promise<T>,
): Promise<T> {
  const [objection] = objectionsToAddress(spec);
  if (objection !== undefined) throw new Error(`address: ${objection.text}`);
  const password = spec.passwordFile === undefined ? undefined : await readSecret(spec.passwordFile);
  const telnet = await admitted(spec, deadline);
  let logout: string | undefined;
  try {
    await logIn(telnet, spec.user, password);
    logout = "/x,y";
    return await work(telnet);
  } finally {
    telnet.close(logout);
  }
}

/** While another session is open, the switch refuses or closes the connection. */
async function admitted(
  { address = "", port = TELNET_PORT }: RemoteDeviceSpec,
  deadline: Deadline,
): Promise<Telnet> {
  for (let tries = 1; ; tries++) {
    deadline.left();
    const telnet = new Telnet(address, port, deadline);
    try {
      await telnet.expect(USER, PASSWORD, PROMPT);
      return telnet;
    } catch (error) {
      // At random, so that two waiting nodes do not meet again.
      const pause = Math.min(PAUSE_MIN_MS * 1.5 ** tries, PAUSE_MAX_MS) * (0.5 + Math.random() / 2);
      if (tries === TRIES_MAX || deadline.left() < pause + PAUSE_MIN_MS)
        throw new Error(
          `no session in ${tries} tries (${messageOf(error)}); check the address, and that nobody is logged in`,
        );
      await sleep(pause);
    }
  }
}

/** Tries once, because a switch may lock its port after several wrong passwords. */
async function logIn(telnet: Telnet, user: string | undefined, password: string | undefined): Promise<void> {
  const next = (): Promise<string> => telnet.expect(USER, PASSWORD, PROMPT, DENIED);
  if (USER.test(await next())) {
    if (user === undefined) throw new Error("the switch asks for a user name; set user");
    telnet.send(user);
  }
  if (PASSWORD.test(await next())) {
    if (password === undefined) throw new Error("the switch asks for a password; set password-file");
    telnet.send(password);
  }
  if (!PROMPT.test(await next())) throw new Error("the switch refuses the password; check password-file");
}

async function list(telnet: Telnet): Promise<Plug[]> {
  let listing = "";
  for (let page = 0; page < PAGES_MAX; page++) {
    telnet.send(page === 0 ? "/s" : "");
    // A switch that takes CR LF for two lines sends a spare prompt before the table.
    if (page === 0) await telnet.expect(/\|/);
    listing += `\n${await telnet.expect(PROMPT, MORE)}`;
    if (PROMPT.test(listing)) return plugsOf(listing);
  }
  throw new Error("the switch's list of outlets does not end");
}
