/** The inviter's listener. It lets a guest through only with the secret, the same protocol and a right clock. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo, Socket } from "node:net";
import { createServer, type Server } from "node:tls";
import { LeaseholdError, messageOf } from "../../errors.ts";
import { type Authority, makeInviterCertificate } from "../../identity/authority.ts";
import { CODE_VALID_MS, type Code, isSecretOf, JOIN_PORT, joinLine, makeCode } from "./code.ts";
import { Conversation, refused } from "./conversation.ts";
import { type Applicant, type Offer, PROTOCOL } from "./messages.ts";

export interface ReceptionOptions {
  readonly authority: Authority;
  readonly host: string;
  /** If absent, the first free port from `JOIN_PORT` on. */
  readonly port: number | undefined;
  readonly offer: Offer;
  /** Called for one applicant at a time. What it throws is shown at both prompts. */
  readonly admit: (applicant: Applicant, conversation: Conversation) => Promise<void>;
  readonly say: (text: string) => void;
  readonly validMs?: number;
}

export interface Reception {
  /** The command for the guests. It contains the secret. */
  readonly line: string;
  readonly port: number;
  /** Rejects when the code has expired. The reception is then closed. */
  readonly expired: Promise<never>;
  close(): void;
}

const PORTS_TRIED = 16;
const CONNECTIONS_MAX = 64;
const HELLO_MS = 10_000;
const CLOCKS_APART_MAX_MS = 5 * 60_000;
const EXPIRED = "the code has expired after an hour; run the command that printed it again";

export async function openReception(options: ReceptionOptions): Promise<Reception> {
  const { authority, host, offer, admit, say, validMs = CODE_VALID_MS } = options;
  const code = makeCode(new X509Certificate(authority.certificate));
  const { certificate, key } = await makeInviterCertificate(authority);
  const cert = certificate + authority.certificate;
  const server = createServer({ cert, key, minVersion: "TLSv1.3", handshakeTimeout: HELLO_MS });
  const conversations = new Set<Conversation>();
  let turn: Promise<unknown> = Promise.resolve();
  server.maxConnections = CONNECTIONS_MAX;
  server.on("tlsClientError", (_, socket) => socket.destroy());
  server.on("secureConnection", async (socket: Socket) => {
    const conversation = new Conversation(socket);
    conversations.add(conversation);
    void conversation.closed.then(() => conversations.delete(conversation));
    try {
      const applicant = await interview(conversation, code, offer);
      const admitted = turn.then(() => (conversation.isOpen ? admit(applicant, conversation) : undefined));
      turn = admitted.catch(() => {});
      await admitted;
    } catch (error) {
      if (server.listening) say(`${conversation.remote} has not joined: ${messageOf(error)}`);
      conversation.close(messageOf(error));
    }
  });
  const port = await listen(server, host, options.port);
  let timer: NodeJS.Timeout;
  const close = (why: string): void => {
    clearTimeout(timer);
    server.close();
    for (const conversation of conversations) conversation.close(why);
  };
  const expired = new Promise<never>((_, reject) => {
    timer = setTimeout(() => {
      close(EXPIRED);
      reject(refused(EXPIRED));
    }, validMs);
  });
  const over = "the code is used up or withdrawn; `leasehold node invite NAME` on a node makes a new one";
  return { line: joinLine(host, port, code), port, expired, close: () => close(over) };
}

async function interview(conversation: Conversation, code: Code, offer: Offer): Promise<Applicant> {
  const { secret, protocol, clock } = await conversation.expect(["hello"], HELLO_MS);
  if (!isSecretOf(code, secret))
    throw refused("the code is wrong: its second half is not this invitation's secret. Copy the line again");
  conversation.trust();
  if (protocol !== PROTOCOL) throw refused("the two machines need the same version of Leasehold");
  if (Math.abs(clock - Date.now()) > CLOCKS_APART_MAX_MS) {
    const text = (at: number): string => `${new Date(at).toISOString().slice(0, 19).replace("T", " ")} UTC`;
    throw refused(
      `the clock of ${conversation.remote} says ${text(clock)}, and that of ${offer.inviter} says ` +
        `${text(Date.now())}. Set the wrong one (timedatectl set-ntp true), and join again`,
    );
  }
  conversation.send({ type: "offer", offer });
  // A person may be answering questions at the other prompt.
  return (await conversation.expect(["application"], CODE_VALID_MS)).applicant;
}

async function listen(server: Server, host: string, wanted: number | undefined): Promise<number> {
  for (let port = wanted ?? JOIN_PORT; ; port++) {
    try {
      await once(server.listen(port, host), "listening");
      return (server.address() as AddressInfo).port;
    } catch (cause) {
      if (wanted === undefined && port + 1 < JOIN_PORT + PORTS_TRIED) continue;
      const text = `cannot wait for other machines: ${messageOf(cause)}; choose a free port with --port`;
      throw new LeaseholdError("unavailable", text, { cause });
    }
  }
}
