/** Gets the clusters that a site's program defines, so that commands can plan them like those in stack files. */
import { fork } from "node:child_process";
import { once } from "node:events";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { programCommandsPage } from "../../config/command-name.ts";
import { clusterStacksIn, stackFileName } from "../../config/load.ts";
import { ConfigError, type Problem } from "../../config/problems.ts";
import { programClusters } from "../../config/program-clusters.ts";
import { readText } from "../../config/text-file.ts";
import { mapConcurrently } from "../../model/worker-pool.ts";
import { isCompiled, projectFolder as ownFolder } from "../../setup/places.js";
import { missingCluster } from "../cluster-state/program-clusters.ts";
import type { ProjectRequest } from "../command-line/arguments.ts";
import { entryOf } from "../engine/entry.ts";
import type { Reading } from "../engine/program-arguments.ts";
import { foldersOf, projectFolder } from "../project/folders.ts";
import { invalidFiles, readOwnFiles } from "../project/own-files.ts";

const timeoutSeconds = 120;

/**
 * Cached results by site, stack and stack file text. A command can ask several times, and Node.js only loads the
 * program once.
 */
const readings = new Map<string, Reading>();

/**
 * Reads the clusters as far as that is possible without a backend, for each stack whose file has none.
 * @param names words of the command line, of which only stacks count. @default all stacks
 */
export async function readProgramOffline(
  project: string,
  names: readonly string[] = [],
): Promise<Map<string, Reading>> {
  const isNamed = (stack: string): boolean => names.length === 0 || names.some((name) => name.split("/")[0] === stack);
  const stacks = clusterStacksIn(project).filter((stack) => isNamed(stack) && missingCluster(project, stack));
  const found = new Map(stacks.map((stack): [string, Reading] => [stack, {}]));
  if (stacks.length === 0 || !entryOf(project)) return found;
  await mapConcurrently(stacks, availableParallelism(), async (stack) => {
    const reading = readings.get(keyOf(project, stack)) ?? (await readInChild(project, stack));
    found.set(stack, remember(project, stack, reading));
  });
  return found;
}

/**
 * Like {@link readProgramOffline}, but asks the engine for arguments that depend on secrets, providers or other stacks.
 * @param prepareEngine is called first in that case
 * @throws ConfigError if the arguments of a cluster cannot be read
 */
export async function readProgram(
  request: ProjectRequest,
  names: readonly string[],
  prepareEngine?: () => Promise<void>,
): Promise<void> {
  const project = projectFolder(request);
  const found = await readProgramOffline(project, names);
  const open = [...found].flatMap(([stack, { needsEngine }]) => (needsEngine ? stack : []));
  if (open.length > 0) {
    // The command decides whether the problems of other clusters stop it.
    const folders = foldersOf(project, request.lab);
    const { files, ignored } = readOwnFiles(folders, open, "read");
    await prepareEngine?.();
    const { withEngine } = await import("./with-engine.ts");
    const { readWithEngine } = await import("../engine/program-arguments.ts");
    await withEngine(request, { files, skipped: invalidFiles(folders, ignored) }, async (engine) => {
      for (const stack of open)
        found.set(stack, remember(project, stack, await readWithEngine(await engine.openOrCreate(stack))));
    });
  }
  const problems = [...found].flatMap(([stack, { problem }]) => (problem ? unreadProgram(stack, problem) : []));
  if (problems.length > 0) throw new ConfigError(problems);
}

export function unreadProgram(stack: string, problem: string): Problem {
  return {
    file: stackFileName(stack),
    path: "",
    message: `has no cluster, and your program doesn't provide one: ${problem.replace(/\s*\n\s*/g, " ")}`,
    hint: `see ${programCommandsPage}`,
  };
}

function keyOf(project: string, stack: string): string {
  return JSON.stringify([project, stack, readText(join(project, stackFileName(stack)))]);
}

function remember(project: string, stack: string, reading: Reading): Reading {
  readings.set(keyOf(project, stack), reading);
  if (reading.arguments === undefined || reading.needsEngine) programClusters(project).delete(stack);
  else programClusters(project).set(stack, reading.arguments);
  return reading;
}

/**
 * Runs the program in a child process, because Pulumi's mocks and the side effects of loading the program are global.
 */
async function readInChild(project: string, stack: string): Promise<Reading> {
  const command = join(ownFolder, "src", "cli", `main.${isCompiled ? "js" : "ts"}`);
  const child = fork(command, ["read-program", "--folder", project, "--", stack], {
    cwd: project,
    execArgv: [],
    stdio: ["ignore", "ignore", "ignore", "ipc"],
    timeout: timeoutSeconds * 1000,
    killSignal: "SIGKILL",
  });
  let reading: Reading | undefined;
  child.on("message", (message) => (reading = message as Reading));
  await once(child, "close");
  const end = child.killed ? `has run for ${timeoutSeconds} seconds` : "has ended";
  // A program also ends like this if it waits for an output that the mocks leave unknown.
  const fault = child.killed || child.exitCode === 0 ? "possible" : "certain";
  return reading ?? { problem: `it ${end} without creating a Cluster`, fault, needsEngine: true };
}
