/**
 * An HTTP service that keeps one text, and refuses a writer whose fencing token is smaller than one it has
 * seen. See docs/fencing.md.
 *
 *   node dist/examples/fenced-service.js /var/tmp/report.json 8080
 *   curl -X PUT -H "Fencing-Token: $LEASEHOLD_TOKEN" -d sales http://127.0.0.1:8080/
 */
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname } from "node:path";
import { text } from "node:stream/consumers";

interface State {
  /** In decimal, because a token can exceed what a JSON number holds. */
  readonly token: string;
  readonly value: string;
}

const [file = "report.json", port = "8080"] = process.argv.slice(2);
let state: State = existsSync(file) ? JSON.parse(readFileSync(file, "utf8")) : { token: "0", value: "" };

/** The token is stored with the data, so that a restart does not let an old holder in. */
function store(next: State): void {
  writeFileSync(`${file}.new`, JSON.stringify(next));
  sync(`${file}.new`);
  renameSync(`${file}.new`, file);
  state = next;
  sync(dirname(file));
}

function sync(path: string): void {
  const descriptor = openSync(path, "r");
  fsyncSync(descriptor);
  closeSync(descriptor);
}

async function answer(request: IncomingMessage): Promise<[status: number, body: string]> {
  if (request.method === "GET") return [200, state.value];
  if (request.method !== "PUT") return [405, "use GET or PUT\n"];
  const token = String(request.headers["fencing-token"]);
  if (!/^\d{1,20}$/.test(token)) return [400, "send the lease's token in the header Fencing-Token\n"];
  const value = await text(request);
  // Compare after the last await: a writer may freeze in the middle of its request.
  if (BigInt(token) < BigInt(state.token)) return [409, `token ${token} is stale: ${state.token} was seen\n`];
  store({ token, value });
  return [200, "stored\n"];
}

const server = createServer((request, response) => {
  answer(request).then(
    ([status, body]) => response.writeHead(status).end(body),
    (error: Error) => response.writeHead(500).end(`${error.message}\n`),
  );
}).listen(Number(port), "127.0.0.1", () => {
  console.log(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`);
});
