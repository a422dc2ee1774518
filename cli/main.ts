#!/usr/bin/env node
/** The entry point of `leasehold`. Runs the command and turns its errors into exit codes. */
import { LeaseholdError } from "../errors.ts";
import { EXIT } from "./output.ts";
import { runProgram } from "./program.ts";

function exitCodeOf(error: LeaseholdError): number {
  if (error.code === "unreachable") return EXIT.unreachable;
  return error.code === "invalid-argument" ? EXIT.usage : EXIT.refused;
}

// Without a listener, Node.js opens a debugger that lets every local user run code in this process.
process.on("SIGUSR1", () => {});

try {
  const code = await runProgram(process.argv.slice(2));
  if (code !== null) process.exitCode = code;
} catch (error) {
  process.stderr.write(`leasehold: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = error instanceof LeaseholdError ? exitCodeOf(error) : EXIT.refused;
}
