/**
 * `leasehold node invite`. The invitation lives in a process of its own, so the daemon never talks to a machine
 * without a certificate, and the secret is in no file.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { readSettings } from "../../configuration/node.ts";
import { type ErrorCode, LeaseholdError } from "../../errors.ts";
import { print } from "../output.ts";
import { refused } from "./conversation.ts";
import { checkName } from "./files.ts";
import { type InvitationHooks, type InvitationOptions, runInvitation } from "./invitation.ts";

export interface InviteOptions extends InvitationOptions {
  readonly wait?: boolean;
  readonly cancel?: boolean;
  readonly json?: boolean;
}

/** From the background process to the command. */
export type Report =
  | { readonly type: "note"; readonly text: string }
  | { readonly type: "open"; readonly line: string; readonly port: number }
  | { readonly type: "failed"; readonly code: ErrorCode; readonly text: string };

type Prompt = Omit<InvitationHooks, "cancelled">;

export async function invite(options: InviteOptions): Promise<void> {
  const name = checkName(options.name, "the node's name");
  const say = options.json ? (text: string) => void process.stderr.write(`${text}\n`) : print;
  if (await cancel(options)) say(`The earlier invitation of ${name} is withdrawn.`);
  else if (options.cancel) throw refused(`this node has no open invitation for ${name}`);
  if (options.cancel) return;
  const onOpen = (line: string, port: number): void => {
    if (options.json) print(JSON.stringify({ name, command: line, port }));
    else {
      print(`Within an hour, run this as root on ${name}:\n\n    ${line}\n`);
      print(
        `This machine waits on TCP port ${port}. To withdraw the code: leasehold node invite ${name} --cancel`,
      );
    }
  };
  await (options.wait ? holdOpen : inBackground)(options, { onOpen, say });
}

/** A connection to this socket ends the invitation. */
const socketOf = ({ config, name }: InvitationOptions): string =>
  join(readSettings(config).runtime, `invite-${name}.sock`);

/** Returns whether there was an invitation. */
async function cancel(options: InvitationOptions): Promise<boolean> {
  const socket = connect(socketOf(options)).resume();
  return once(socket, "close").then(
    () => true,
    () => false,
  );
}

export async function holdOpen(options: InvitationOptions, { onOpen, say }: Prompt): Promise<void> {
  const server = createServer((socket) => socket.destroy());
  const cancelled = once(server, "connection").then(() => Promise.reject(refused("the code was withdrawn")));
  const listen = (line: string, port: number): void => {
    rmSync(socketOf(options), { force: true });
    server.listen(socketOf(options), () => onOpen(line, port));
  };
  await runInvitation(options, { onOpen: listen, say, cancelled }).finally(() => server.close());
}

function inBackground(options: InvitationOptions, { onOpen, say }: Prompt): Promise<void> {
  const program = new URL("./invitermain.js", import.meta.url);
  const child = fork(program, [JSON.stringify(options)], { detached: true, stdio: "ignore" });
  return new Promise((resolve, reject) => {
    child.once("error", reject);
    child.once("disconnect", () =>
      reject(refused("the invitation ended at once; run it with --wait to see why")),
    );
    child.on("message", (report: Report) => {
      if (report.type === "note") return say(report.text);
      if (report.type === "failed") reject(new LeaseholdError(report.code, report.text));
      else resolve(onOpen(report.line, report.port));
      child.unref();
      if (child.connected) child.disconnect();
    });
  });
}
