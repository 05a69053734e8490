/** Starts Orrery's programs. It is JavaScript because it checks the version of Node.js, and a fresh clone has no packages yet. */
import { spawn } from "node:child_process";
import { constants } from "node:os";
import path from "node:path";
import { isatty } from "node:tty";
import { exemptLoopback } from "../src/setup/network/loopback.js";
import { requireSupportedNode } from "../src/setup/node-features.js";
import { isCompiled, projectFolder } from "../src/setup/places.js";

const firstParent = process.ppid;

requireSupportedNode();
// Without the cache, Node.js would strip the types of these files again for each command.
await import("../src/setup/compile-cache.js");
const { setUpPackages, setUpTools } = await import("../src/setup/index.ts");
const { SetupError } = await import("../src/setup/run-quietly.ts");
const { nodeFlags } = await import("./node-flags.ts");

/** The file of the command `orrery`, relative to Orrery's folder. */
export const cliEntry = isCompiled ? "src/cli/main.js" : "src/cli/main.ts";

/**
 * Runs a file of Orrery. In a clone, it first installs the npm packages if they are missing.
 * @param {string} entry relative to Orrery's folder
 * @param {string[]} args
 * @param {string[]} [stackFolders] folders whose tools are installed; without them, the file installs its own
 * @param {boolean} [forLab] whether the file never connects to real nodes
 * @param {NodeJS.ProcessEnv} [variables] for the file, but not for the set-up
 */
export async function launch(entry, args, stackFolders, forLab = true, variables = {}) {
  exemptLoopback();
  const stopped = new AbortController();
  const stop = () => stopped.abort();
  process.on("SIGINT", stop).on("SIGTERM", stop);
  try {
    const { env } = process;
    await setUpPackages(env, stopped.signal);
    const withTools = stackFolders ? await setUpTools(env, stopped.signal, stackFolders, forLab) : env;
    run(path.resolve(projectFolder, entry), args, { ...withTools, ...variables });
  } catch (error) {
    if (!(error instanceof SetupError)) throw error;
    console.error(stopped.signal.aborted ? "set-up: interrupted" : `set-up: ${error.message}`);
    process.exitCode = stopped.signal.aborted ? 130 : 1;
  } finally {
    process.off("SIGINT", stop).off("SIGTERM", stop);
  }
}

/**
 * @param {string} file
 * @param {string[]} rest
 * @param {NodeJS.ProcessEnv} env
 */
function run(file, rest, env) {
  // Long-running tools such as Mocha are slower with a small young generation.
  const flags = path.relative(projectFolder, file).startsWith("node_modules")
    ? nodeFlags.filter((flag) => !flag.startsWith("--max-semi-space"))
    : nodeFlags;
  const child = spawn(process.execPath, [...flags, file, ...rest], { stdio: "inherit", env });
  // A terminal also sends Ctrl-C to the child process, but the runner of a CI job only signals this one. The child gets
  // SIGTERM, because it can have got the interrupt too, and a second one would end it before it has cleaned up.
  const hasTerminal = isatty(0) || isatty(2);
  process.on("SIGINT", () => hasTerminal || child.kill("SIGTERM"));
  if (!hasTerminal) whenNpmHasEnded(() => child.kill("SIGTERM"));
  for (const signal of /** @type {const} */ (["SIGTERM", "SIGHUP"])) process.on(signal, () => child.kill(signal));
  child.on("error", (error) => {
    console.error(`${process.execPath}: ${error.message}`);
    process.exitCode = 1;
  });
  child.on("close", (code, signal) => {
    process.exitCode = code ?? 128 + (signal ? constants.signals[signal] : 0);
  });
}

/**
 * npm runs a command in a shell, and only signals that shell. Debian's `sh` then ends without passing the signal on.
 * A user's own script is not watched, because it can start Orrery in the background on purpose.
 * @param {() => void} stop
 */
function whenNpmHasEnded(stop) {
  if (!["npx", "fleet"].includes(process.env.npm_lifecycle_event ?? "")) return;
  const timer = setInterval(() => {
    if (process.ppid === firstParent) return;
    clearInterval(timer);
    stop();
  }, 200).unref();
}
