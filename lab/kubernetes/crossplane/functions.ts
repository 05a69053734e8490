/**
 * Evaluates templates of compositions and CEL queries with a Go program. The program is built on first use, and results
 * are cached.
 */

import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { sha256 } from "../../../machines/tools/checksums.ts";
import { refuseInTests } from "../../../setup/in-tests.js";
import { toolsFolder } from "../../../setup/places.js";

const source = join(import.meta.dirname, "functions");
const cache = new Map<string, Answer>();
const cacheSize = 1000;

interface Answer {
  text: string;
  holds: boolean;
  failed?: string;
}

/** Returns whether the program is available or can be built with Go. */
export function canRunFunctions(): boolean {
  return existsSync(binary()) || spawnSync("go", ["version"]).status === 0;
}

/** Builds the program if it is missing and Go is installed. */
export function prepareFunctions(): void {
  const file = binary();
  if (!existsSync(file) && canRunFunctions()) build(file);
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
    refuseInTests("the Go program for the lab's Crossplane", process.env);
    build(file);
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

/** Moves the file to its path only when it is complete. */
function build(file: string): void {
  mkdirSync(dirname(file), { recursive: true });
  const temporary = `${file}.${process.pid}.tmp`;
  const env = { ...process.env, CGO_ENABLED: "0", GOWORK: "off", GOFLAGS: "-mod=readonly -buildvcs=false" };
  const args = ["build", "-trimpath", "-ldflags", "-s -w", "-o", temporary, "."];
  const { status, stderr, error } = spawnSync("go", args, { cwd: source, env, encoding: "utf8" });
  try {
    if (status !== 0) {
      throw new Error(`the lab's Crossplane needs Go 1.26 or newer on the PATH: ${error?.message ?? stderr.trim()}`);
    }
    renameSync(temporary, file);
  } finally {
    rmSync(temporary, { force: true });
  }
}
