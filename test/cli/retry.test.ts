/** `leasehold retry` as a person types it. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";
import { closeAll, FixedView, STATUS, serve } from "../api/fixture.ts";

const CLI = fileURLToPath(new URL("../../cli/main.js", import.meta.url));
after(closeAll);

function begin(socket: string, ...options: string[]) {
  const argv = [CLI, "--socket", socket, "retry", "web", ...options];
  return spawn(process.execPath, argv, { stdio: ["ignore", "pipe", "pipe"] });
}

async function retry(view: FixedView, ...options: string[]) {
  const child = begin((await serve(view)).socket, ...options);
  let err = "";
  child.stderr.on("data", (text) => (err += text));
  const [code] = (await once(child, "close")) as [number | null];
  return { err, code };
}

test("retry begins what has failed anew", async () => {
  const view = new FixedView();
  assert.equal((await retry(view)).code, 0);
  assert.deepEqual(
    view.operatorRequests.map(({ type }) => type),
    ["start"],
  );
});

test("retry leaves alone what an operator has stopped, and says how it would start", async () => {
  const view = new FixedView();
  const groups = STATUS.groups.map((each) => ({ ...each, stopped: "root@beta" }));
  view.status = () => ({ ...STATUS, groups });
  const { err, code } = await retry(view);
  assert.match(err, /^leasehold: web was stopped by root@beta, .*: leasehold start web$/m);
  assert.deepEqual([code, view.operatorRequests], [1, []]);
});

const wordsTo = ({ operatorRequests }: FixedView) =>
  operatorRequests.map((request) => ("endsRefusalOf" in request ? request.endsRefusalOf : null));

test("G14: a retry that reconnects names the token that it has found first", async () => {
  const [before, later] = [new FixedView(), new FixedView()];
  before.operate = ({ requestId }, report) => {
    report({ requestId, stage: "wanted", text: "noted", done: false, ok: true });
    return () => {};
  };
  const { token } = STATUS.groups[0]!;
  later.status = () => ({
    ...STATUS,
    groups: STATUS.groups.map((each) => ({ ...each, token: `${token}0` })),
  });
  const { socket, api } = await serve(before);
  const child = begin(socket);
  const ended = once(child, "close");
  await once(child.stdout, "data");
  await api.close();
  await serve(later, { socket });
  await ended;
  assert.deepEqual(wordsTo(later), [token]);
});

test("G14: one that is repeated by its id names none", async () => {
  const view = new FixedView();
  await retry(view, "--request-id", "earlier");
  assert.deepEqual(wordsTo(view), [null]);
});
