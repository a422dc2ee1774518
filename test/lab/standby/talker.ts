/**
 * One end of some TCP connections: it echoes on port 7, and keeps a connection busy to each address of its
 * arguments. For each line on stdin it prints how many of those no longer echo.
 */
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { until } from "../shell.ts";

const PATIENCE_MS = 30_000;

async function dial(host: string): Promise<Socket | null> {
  const socket = connect({ host, port: 7, noDelay: true }).on("error", () => {});
  return await once(socket, "connect").then(
    () => socket.resume(),
    () => null,
  );
}

function echoes(socket: Socket): Promise<boolean> {
  const written = socket.bytesWritten;
  const verdict = (): boolean | null => (socket.destroyed ? false : socket.bytesRead > written ? true : null);
  return until("an echo", PATIENCE_MS, 10, verdict).catch(() => false);
}

createServer((socket) => socket.on("error", () => {}).pipe(socket)).listen(7);
const sockets = await Promise.all(
  process.argv.slice(2).map((host) => until(`${host} to listen`, PATIENCE_MS, 50, () => dial(host))),
);
setInterval(() => {
  for (const socket of sockets) socket.write("x");
}, 20);
for await (const _ of createInterface({ input: process.stdin })) {
  const alive = await Promise.all(sockets.map(echoes));
  process.stdout.write(`${alive.filter((each) => !each).length}\n`);
}
process.exit(0);
