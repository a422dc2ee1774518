/**
 * The power switch of the test lab: a Unix socket with one-line requests and answers. Each request opens its
 * own connection, so a status is independent of the command before it (R8).
 */
import { connect } from "node:net";
import type { Millis } from "../../consensus/core/types.ts";
import type { InspectableDevice } from "../port.ts";
import { deviceOf } from "./driver.ts";

/** Reading stops if no line has ended after this many characters. */
const ANSWER_CHARACTERS_MAX = 256;

export function createLabDevice({
  name,
  socket,
}: {
  readonly name: string;
  readonly socket: string;
}): InspectableDevice {
  return deviceOf(name, {
    async switch(outlet, action, deadline) {
      const answer = await ask(socket, `${action} ${outlet}`, deadline.left());
      if (answer !== "ok") throw new Error(answer ?? `no answer at ${socket}`);
    },
    async read(outlet, deadline) {
      const status = await ask(socket, `status ${outlet}`, deadline.left());
      if (status !== "on" && status !== "off") throw new Error(status ?? `no answer at ${socket}`);
      return { status };
    },
  });
}

/** Null: unreachable, no whole line within `timeout`, or too long a one. */
function ask(socket: string, question: string, timeout: Millis): Promise<string | null> {
  return new Promise((resolve) => {
    const connection = connect(socket);
    let said = "";
    const end = (answer: string | null): void => {
      clearTimeout(timer);
      connection.destroy();
      resolve(answer);
    };
    const timer = setTimeout(() => end(null), timeout);
    connection.setEncoding("utf8");
    connection.on("connect", () => connection.write(`${question}\n`));
    connection.on("data", (text: string) => {
      said += text;
      const line = said.indexOf("\n");
      if (line >= 0) end(said.slice(0, line));
      else if (said.length > ANSWER_CHARACTERS_MAX) end(null);
    });
    connection.on("error", () => end(null));
    connection.on("close", () => end(null));
  });
}
