/**
 * Evaluates templates of compositions and CEL queries with a Go program. Set-up builds the program, and results are
 * cached.
 */

import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { orrery } from "../../../config/command-name.ts";
import { buildFromModule } from "../../../setup/go.ts";
import { toolsFolder } from "../../../setup/places.js";
import { runTasks, type Task } from "../../../setup/progress.ts";
import { sha256 } from "../../../util/checksums.ts";

const source = join(import.meta.dirname, "functions");
const cache = new Map<string, Answer>();
const cacheSize = 1000;

interface Answer {
  text: string;
  holds: boolean;
  failed?: string;
}

export function hasFunctions(): boolean {
  return existsSync(binary());
}

/** @throws SetupError without Go, or if the build fails */
export function buildFunctions(signal: AbortSignal): Promise<void> {
  const build = { module: source, package: ".", target: binary(), alternative: "rehearse without Crossplane" };
  const task: Task = {
    title: "Go program for the lab's Crossplane",
    expected: "a build of about a minute",
    run: (report, stopped) => buildFromModule(build, process.env, stopped, report),
  };
  return runTasks([task], process.stderr, signal);
}

/**
 * Executes a template with the functions of function-go-templating.
 * @throws Error with the message of Go
 */
export function execute(template: string, options: readonly string[], data: unknown): string {
  return evaluate({ template, options, data }).text;
}

/** Evaluates a CEL query for an object. @throws Error with the message of CEL */
export function holds(query: string, object: unknown): boolean {
  return evaluate({ query, object }).holds;
}

function evaluate(question: Record<string, unknown>): Answer {
  const input = JSON.stringify(question);
  const key = sha256(input);
  const answer = cache.get(key) ?? run(input);
  if (cache.size >= cacheSize) cache.clear();
  cache.set(key, answer);
  if (answer.failed !== undefined) throw new Error(answer.failed);
  return answer;
}

function run(input: string): Answer {
  const file = binary();
  if (!existsSync(file)) {
    throw new Error(
      `the lab's Crossplane lacks its Go program; install Go 1.27 or newer, and run ${orrery("setup", { lab: true })}`,
    );
  }
  const { status, stdout, stderr, error } = spawnSync(file, { input, encoding: "utf8", maxBuffer: 64 * 1024 * 1024 });
  if (status !== 0) throw new Error(`${file}: ${error?.message ?? stderr}`);
  return JSON.parse(stdout) as Answer;
}

/** The path contains a hash of the program's source. */
function binary(): string {
  const files = ["main.go", "go.mod", "go.sum"].map((name) => readFileSync(join(source, name)));
  return join(toolsFolder(process.env), "crossplane-functions", sha256(Buffer.concat(files)).slice(0, 12), "functions");
}
