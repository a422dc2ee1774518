/**
 * An emulator of the WTI IPS-800's telnet menu. Debian's `fence_wti` and `stonith -t wti_nps` drive it too
 * (test/devices/wti.test.ts), so that it is not shaped to the product's client.
 */
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";

export interface WtiOptions {
  readonly host: string;
  /** 0: any. */
  readonly port: number;
  readonly password: string;
  /** The names of the plugs from 1 up. */
  readonly outlets: readonly string[];
  /** `plug` counts from 1. A callback that rejects ends the session. */
  isOn(outlet: string, plug: number): boolean | Promise<boolean>;
  switch(outlet: string, to: "on" | "off", plug: number): void | Promise<void>;
  /** Asks "Sure? (Y/N)" even after ",y". */
  readonly confirms?: boolean;
  /** The disconnect timeout, in milliseconds. */
  readonly idle?: number;
}
export interface Wti {
  readonly port: number;
  readonly sessions: { readonly admitted: number; readonly refused: number };
  close(): Promise<void>;
}

const PLUGS = 8;
const PROMPT = "\r\nIPS> ";
const RULE = "-----+------------------+-------------+--------+-----------------+---------+";
const WILL_ECHO_AND_SUPPRESS_GO_AHEAD = Buffer.of(255, 251, 1, 255, 251, 3);
const TELNET_COMMAND = /\xff[\xfb-\xfe].|\xff\xfa.*?\xff\xf0/gs;

export async function startWti(options: WtiOptions): Promise<Wti> {
  const sessions = { admitted: 0, refused: 0 };
  let current: Socket | null = null;
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => {});
    if (current?.writable === true) {
      sessions.refused += 1;
      return void socket.destroy();
    }
    sessions.admitted += 1;
    current = socket.setTimeout(options.idle ?? 0, () => socket.destroy());
    converse(socket, options)
      .catch(() => {})
      .finally(() => socket.end());
  });
  await once(server.listen(options.port, options.host), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    sessions,
    async close() {
      current?.destroy();
      await once(server.close(), "close");
    },
  };
}

async function* linesOf(socket: Socket): AsyncGenerator<string, void> {
  let rest = "";
  for await (const chunk of socket.setEncoding("latin1")) {
    const lines = `${rest}${chunk}`.replace(TELNET_COMMAND, "").split(/[\r\n\0]/);
    rest = lines.pop() ?? "";
    yield* lines.filter((line) => line !== "");
  }
}

async function converse(socket: Socket, options: WtiOptions): Promise<void> {
  const lines = linesOf(socket);
  socket.write(WILL_ECHO_AND_SUPPRESS_GO_AHEAD);
  socket.write("\r\nEnter Password: ");
  if ((await lines.next()).value !== options.password) return void socket.write("\r\nInvalid password\r\n");
  socket.write(`\r\nInternet Power Switch v1.40h    Site ID: (undefined)\r\n${PROMPT}`);
  for await (const line of lines) {
    socket.write(`${line}\r\n`);
    const [, verb, named = "", sure] = /^\/([a-z]+) *([^,]*)(,y)?$/.exec(line.trim().toLowerCase()) ?? [];
    if (verb === "x") return;
    if (verb === "s") socket.write(await table(options));
    else if (verb === "h") socket.write("/S  /On n  /Off n  /Boot n  /X\r\n");
    else if (verb === "on" || verb === "off" || verb === "boot") {
      const asks = sure === undefined || options.confirms === true;
      if (asks) socket.write("Sure? (Y/N): ");
      if (!asks || /^y/i.test((await lines.next()).value ?? "")) {
        socket.write("\r\nProcessing - please wait\r\n");
        await act(options, verb, named.trim().split(/[ +]+/));
      }
    } else socket.write("Invalid command\r\n");
    socket.write(PROMPT);
  }
}

async function act(
  options: WtiOptions,
  verb: "on" | "off" | "boot",
  named: readonly string[],
): Promise<void> {
  for (const to of verb === "boot" ? (["off", "on"] as const) : [verb])
    for (const [i, name] of options.outlets.entries())
      if (named.includes(String(i + 1)) || named.includes(name.toLowerCase()))
        await options.switch(name, to, i + 1);
}

async function table({ outlets, isOn }: WtiOptions): Promise<string> {
  const rows = Array.from({ length: PLUGS }, async (_, i) => {
    const name = outlets[i];
    const status = name === undefined || (await isOn(name, i + 1)) ? "ON " : "OFF";
    return (
      ` ${i + 1}   | ${(name ?? "(undefined)").padEnd(16)} | (undefined) |   ${status}  |` +
      "     0.5 Secs    |   ON    |"
    );
  });
  const header = "Plug | Name             | Password    | Status | Boot/Seq. Delay | Default |";
  return ["", header, RULE, ...(await Promise.all(rows)), RULE, "", ""].join("\r\n");
}
