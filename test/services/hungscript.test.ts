/** A path in a member's command line may lie on a file system that hangs. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { test } from "node:test";

const TEXTS = new URL("../../services/agents/delegation/texts.js", import.meta.url);
const HANG = "exec 7<>/dev/fuse; mount -i -c -t fuse -o fd=7,rootmode=40000,user_id=0,group_id=0 nas /mnt";

test("the search for scripts and programs there leaves the daemon its threads", {
  skip: !existsSync("/dev/fuse") && "needs FUSE",
}, () => {
  const program = `
    const { shellStepsIn } = await import("${TEXTS}");
    await shellStepsIn([["/mnt/app", "/mnt/a", "/mnt/b", "/mnt/c", "/mnt/d"]]);
    (await import("${new URL("../exec.js", TEXTS)}")).findProgram("/mnt/app", "");
    console.log((await (await import("node:fs/promises")).stat("/")).isDirectory());`;
  const words = [
    "-m",
    "sh",
    "-ec",
    `${HANG}; exec "$@"`,
    "-",
    process.execPath,
    "--input-type=module",
    "-e",
    program,
  ];
  assert.equal(
    execFileSync("unshare", words, { timeout: 60_000, killSignal: "SIGKILL", encoding: "utf8" }),
    "true\n",
  );
});
