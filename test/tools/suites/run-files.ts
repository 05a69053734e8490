/** Runs test files on this machine, each in its own process, so that a crash or a failed hook hides no other file. */
import { spawnSync } from "node:child_process";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";

export interface Run {
  name: string;
  command: string[];
}

interface Totals {
  passing: number;
  /** Failed tests. A file that fails without reporting one counts as one. */
  failing: number;
}

interface Options {
  cwd: string;
  env: NodeJS.ProcessEnv;
  print: (line: string) => void;
  /** Arguments for each command, such as `--grep`. */
  args: string[];
}

export function runFiles(runs: Run[], options: Options): Totals {
  const totals = { passing: 0, failing: 0 };
  for (const run of runs) {
    const { passing, failing } = runFile(run, options);
    totals.passing += passing;
    totals.failing += failing;
  }
  return totals;
}

function runFile({ name, command }: Run, options: Options): Totals {
  const start = Date.now();
  const { output, error, status } = execute(command, options);
  const count = (word: string): number => Number(new RegExp(`^ +(\\d+) ${word}\\b`, "m").exec(output)?.[1] ?? 0);
  const passing = count("passing");
  // A title only has to match in one of the files.
  const isUnmatched = options.args.length > 0 && /^ +0 passing\b/m.test(output);
  const failing = Math.max(count("failing"), (status !== 0 || passing === 0) && !isUnmatched ? 1 : 0);
  const details = [`tests passed: ${passing}`, error?.message ?? []].flat();
  const seconds = Math.round((Date.now() - start) / 1000);
  options.print(`${failing > 0 ? "FAILED " : "passed "}  ${name}: ${details.join(", ")} (${seconds}s)`);
  // The bar keeps .ci/run from counting the file's own summary.
  if (failing > 0) options.print(output.trimEnd().replace(/^/gm, "| "));
  return { passing, failing };
}

/** Writes the output to a file, because a server that a test leaves behind would keep a pipe open. */
function execute(
  [program = "", ...rest]: string[],
  { cwd, env, args }: Options,
): { output: string; error?: Error | undefined; status: number | null } {
  const folder = mkdtempSync(join(tmpdir(), "orrery-suite-"));
  const log = openSync(join(folder, "log"), "w");
  try {
    const { error, status } = spawnSync(program, [...rest, ...args], {
      cwd,
      env,
      stdio: ["ignore", log, log],
      timeout: 3_600_000,
    });
    return { output: stripVTControlCharacters(readFileSync(join(folder, "log"), "utf8")), error, status };
  } finally {
    closeSync(log);
    rmSync(folder, { recursive: true, force: true });
  }
}
