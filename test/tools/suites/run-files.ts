/** Runs test files on this machine, each in its own process, so that a crash or a failed hook hides no other file. */
import { spawnSync } from "node:child_process";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { missingIn } from "./missing.ts";
import type { SuiteFile } from "./plan.ts";
import type { Run } from "./suites.ts";

export interface Totals {
  passing: number;
  /** Failed tests. A file that fails without reporting one counts as one. */
  failing: number;
  skippedFiles: number;
}

export interface Options {
  cwd: string;
  env: NodeJS.ProcessEnv;
  print: (line: string) => void;
  /** Arguments for the last command of each file, such as `--grep`. */
  args: string[];
}

export async function runFiles(files: SuiteFile[], options: Options): Promise<Totals> {
  const totals = { passing: 0, failing: 0, skippedFiles: 0 };
  const missingOf = missingIn(options.env);
  for (const { name, runs } of files) {
    const [run] = typeof runs === "string" ? [] : runs;
    const missing = await missingOf(run?.needs ?? []);
    if (!run || missing.length > 0) {
      options.print(`skipped  ${name}: ${run ? `needs ${missing.join(", ")}` : `run it by hand, because ${runs}`}`);
      totals.skippedFiles++;
      continue;
    }
    const { passing, failing } = runFile(name, run, options);
    totals.passing += passing;
    totals.failing += failing;
  }
  return totals;
}

function runFile(name: string, run: Run, options: Options): Omit<Totals, "skippedFiles"> {
  const start = Date.now();
  const { output, error, status } = execute(run, options);
  const count = (word: string): number => Number(new RegExp(`^ +(\\d+) ${word}\\b`, "m").exec(output)?.[1] ?? 0);
  const [passing, pending] = [count("passing"), count("pending")];
  // A title only has to match in one of the files.
  const isUnmatched = options.args.length > 0 && /^ +0 passing\b/m.test(output);
  const failing = Math.max(count("failing"), (status !== 0 || passing === 0) && !isUnmatched ? 1 : 0);
  const details = [`tests passed: ${passing}`, pending > 0 ? `skipped: ${pending}` : [], error?.message ?? []].flat();
  const seconds = Math.round((Date.now() - start) / 1000);
  options.print(`${failing > 0 ? "FAILED " : "passed "}  ${name}: ${details.join(", ")} (${seconds}s)`);
  // The bar keeps .ci/run from counting the file's own summary.
  if (failing > 0) options.print(output.trimEnd().replace(/^/gm, "| "));
  return { passing, failing };
}

/** Writes the output to a file, because a server that a test leaves behind would keep a pipe open. */
function execute(
  { commands, cleanUp, minutes = 60 }: Run,
  { cwd, env, args }: Options,
): { output: string; error?: Error | undefined; status: number | null } {
  const folder = mkdtempSync(join(tmpdir(), "orrery-suite-"));
  const log = openSync(join(folder, "log"), "w");
  const shell = (script: string) =>
    spawnSync("bash", ["-ec", script, "bash", ...args], {
      cwd,
      env: { ...env, RUNNER_TEMP: folder },
      stdio: ["ignore", log, log],
      timeout: minutes * 60_000,
    });
  try {
    const { error, status } = shell(`${commands.join("\n")} "$@"`);
    if (cleanUp) shell(cleanUp);
    return { output: stripVTControlCharacters(readFileSync(join(folder, "log"), "utf8")), error, status };
  } finally {
    closeSync(log);
    rmSync(folder, { recursive: true, force: true });
  }
}
