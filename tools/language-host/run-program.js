/**
 * Starts the runner of Pulumi's SDK with the arguments and variables that the official language host passes to it.
 * Source: github.com/pulumi/pulumi, v3.260.0: sdk/nodejs/cmd/pulumi-language-nodejs/main.go (`execRuntime`).
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createRequire } from "node:module";
import path from "node:path";
import { runner } from "../../src/operations/sdk-patches/language-protocol.js";
import { runtimeOptions, runtimeProblems } from "./runtime-options.js";

/** @import { ProgramInfo, RunRequest } from "../../src/operations/sdk-patches/language-protocol.js" */

/** Exit code of a program that has already sent its error to the engine. */
const errorWasReported = 32;

/** Time after which an interrupted program is killed. */
const graceMs = 5000;

/**
 * @param {RunRequest} request
 * @param {string} engine its address
 * @param {AbortSignal} signal interrupts the program
 * @returns {Promise<"succeeded" | "reported">}
 * @throws {Error} if the program cannot start, or fails without reporting its error
 */
export async function runProgram(request, engine, signal) {
  signal.throwIfAborted();
  if (request.getAttachDebugger()) {
    throw new Error("Orrery's language host cannot attach a debugger; add --inspect-brk to nodeargs in Pulumi.yaml");
  }
  const info = /** @type {ProgramInfo} */ (request.getInfo());
  const options = info.getOptions()?.toJavaScript() ?? {};
  const root = info.getRootDirectory();
  const problems = runtimeProblems(options, root).map(
    ({ file, line, column, message }) => `${path.join(root, file)}:${line}:${column}: ${message}`,
  );
  if (problems.length > 0) throw new Error(problems.join("\n"));
  const { nodeArgs, variables } = runtimeOptions(options);
  const args = [...nodeArgs, findRunner(info.getProgramDirectory()), ...runnerArguments(request, info, engine)];
  const child = spawn(process.execPath, args, {
    env: { ...process.env, ...variables, ...configVariables(request) },
    stdio: ["ignore", "inherit", "inherit"],
  });
  signal.addEventListener("abort", () => {
    child.kill("SIGINT");
    setTimeout(() => child.kill("SIGKILL"), graceMs).unref();
  });
  const [code, killedBy] = await once(child, "exit");
  if (code === 0) return "succeeded";
  if (code === errorWasReported) return "reported";
  throw new Error(killedBy ? `the program was stopped by ${killedBy}` : `the program exited with code ${code}`);
}

/**
 * Returns the runner of the program's own SDK. With another one, the program would load the SDK twice.
 * @param {string} folder of the program
 */
function findRunner(folder) {
  try {
    return createRequire(path.join(folder, "index.js")).resolve(runner);
  } catch {
    throw new Error(`the package @pulumi/pulumi is not installed in ${folder}; run npm install`);
  }
}

/**
 * @param {RunRequest} request
 * @param {ProgramInfo} info
 * @param {string} engine
 */
function runnerArguments(request, info, engine) {
  const flags = {
    monitor: request.getMonitorAddress(),
    engine,
    organization: request.getOrganization(),
    project: request.getProject(),
    "root-directory": info.getRootDirectory(),
    stack: request.getStack(),
    pwd: info.getProgramDirectory(),
    parallel: String(request.getParallel()),
  };
  return [
    ...(request.getDryrun() ? ["--dry-run"] : []),
    ...Object.entries(flags).flatMap(([name, value]) => (value ? [`--${name}`, value] : [])),
    info.getEntryPoint(),
    ...request.getArgsList(),
  ];
}

/**
 * Returns the stack's configuration. It contains decrypted secrets, so it must not become an argument.
 * @param {RunRequest} request
 */
function configVariables(request) {
  return {
    PULUMI_CONFIG: JSON.stringify(Object.fromEntries(request.getConfigMap().toArray())),
    PULUMI_CONFIG_SECRET_KEYS: JSON.stringify(request.getConfigsecretkeysList()),
  };
}
