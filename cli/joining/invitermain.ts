/** The background process of `leasehold node invite`. It ends when the machine has joined, or after an hour. */
import { LeaseholdError, messageOf } from "../../errors.ts";
import { holdOpen, type Report } from "./invite.ts";

function report(message: Report): void {
  if (process.connected) process.send?.(message, () => {});
}

await holdOpen(JSON.parse(process.argv[2] ?? ""), {
  onOpen: (line, port) => report({ type: "open", line, port }),
  say: (text) => report({ type: "note", text }),
}).catch((error: unknown) =>
  report({
    type: "failed",
    code: error instanceof LeaseholdError ? error.code : "refused",
    text: messageOf(error),
  }),
);
