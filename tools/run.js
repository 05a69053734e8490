#!/usr/bin/env node
/**
 * `node tools/run.js <file> [arguments]`: installs missing tools, then runs a file of this project with the supported
 * Node.js. Without a file, it only installs. Written in plain JavaScript for Node.js 20 or newer without dependencies,
 * because it runs before anything is installed.
 */
import { spawn } from "node:child_process";
import { constants } from "node:os";
import path from "node:path";
import { parseArgs } from "node:util";
import { nodeFlags } from "./node-flags.js";
import { setUp } from "./setup/index.js";
import { exampleFolder, frrFolder, projectFolder } from "./setup/places.js";
import { SetupError } from "./setup/run-quietly.js";

const [entry, ...args] = process.argv.slice(2);
const stopped = new AbortController();
const stop = () => stopped.abort();
process.on("SIGINT", stop).on("SIGTERM", stop);

try {
  // npm changes to the project folder, but paths on the command line refer to the user's.
  if (entry === "fleet/main.ts" && process.env.INIT_CWD) process.chdir(process.env.INIT_CWD);
  const { values } = parseArgs({ args, strict: false, options: { folder: { type: "string" } } });
  const folders = [String(values.folder ?? projectFolder), ...examplesOf(entry)];
  const ready = await setUp(process.env, stopped.signal, folders, isForLab(entry, args));
  if (entry) run(ready.node, path.resolve(projectFolder, entry), args, ready.env);
  else console.log(`set-up: complete; the tools are in ${ready.env.ORRERY_TOOLS}`);
} catch (error) {
  if (!(error instanceof SetupError)) throw error;
  console.error(stopped.signal.aborted ? "set-up: interrupted" : `set-up: ${error.message}`);
  process.exitCode = stopped.signal.aborted ? 130 : 1;
}

/**
 * Folders of stack files that tests and benchmarks use, in addition to the user's.
 * @param {string} [file] to run
 */
function examplesOf(file = "") {
  if (file.includes("mocha")) return [exampleFolder, frrFolder];
  return /^(tools\/bench|test)\//.test(file) ? [exampleFolder] : [];
}

/**
 * Returns whether a command never connects to real nodes.
 * @param {string | undefined} file to run; undefined for the set-up alone
 * @param {string[]} rest
 */
function isForLab(file, rest) {
  if (file === "test/talos/main.ts") return false;
  return file === "fleet/main.ts" ? rest[0] === "start" || rest.includes("--lab") : file !== undefined;
}

/**
 * @param {string} node
 * @param {string} file
 * @param {string[]} rest
 * @param {NodeJS.ProcessEnv} env
 */
function run(node, file, rest, env) {
  // Long-running tools such as Mocha are slower with a small young generation.
  const flags = file.includes(`${path.sep}node_modules${path.sep}`)
    ? nodeFlags.filter((flag) => !flag.startsWith("--max-semi-space"))
    : nodeFlags;
  const child = spawn(node, [...flags, file, ...rest], { stdio: "inherit", env });
  process.off("SIGINT", stop).off("SIGTERM", stop);
  // A terminal also sends Ctrl-C to the child process; this process waits until it has cleaned up.
  process.on("SIGINT", () => {});
  for (const signal of /** @type {const} */ (["SIGTERM", "SIGHUP"])) process.on(signal, () => child.kill(signal));
  child.on("error", (error) => {
    console.error(`${node}: ${error.message}`);
    process.exitCode = 1;
  });
  child.on("close", (code, signal) => {
    process.exitCode = code ?? 128 + (signal ? constants.signals[signal] : 0);
  });
}
