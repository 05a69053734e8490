/**
 * Counts the runs of Pulumi's engine for each test file. They cause most of a test's duration, and their number does not
 * depend on the machine. A script in front of the CLI counts them, so that those of child processes are included.
 */
import { copyFileSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import type Mocha from "mocha";
import { findOnPath } from "../../src/setup/programs.ts";
import { runFolder } from "./run-folder.ts";

/** Returns the number of runs so far, by the path of the test file. */
export function engineRuns(): Map<string, number> {
  const log = join(runFolder(), "engine-runs");
  const files = existsSync(log) ? readFileSync(log, "utf8").split("\n").filter(Boolean) : [];
  return new Map([...Map.groupBy(files, (file) => file)].map(([file, { length }]) => [file, length]));
}

function countFor(file = ""): void {
  const folder = join(runFolder(), `counter-${process.pid}`);
  if (!existsSync(folder)) {
    const cli = findOnPath("pulumi", process.env);
    if (!cli) return;
    mkdirSync(join(folder, "real"), { recursive: true });
    symlinkSync(cli, join(folder, "real", "pulumi"));
    copyFileSync(join(import.meta.dirname, "counted-pulumi.sh"), join(folder, "pulumi"));
  }
  writeFileSync(join(folder, "test-file"), `${file}\n`);
  if (!process.env.PATH?.includes(folder)) process.env.PATH = [folder, process.env.PATH].join(delimiter);
}

// Some test files copy the environment while they load.
if (process.env.MOCHA_WORKER_ID) countFor();

export const mochaHooks = {
  /** Mocha calls it once for each file with `--parallel`, and otherwise once for all files. */
  beforeAll(this: Mocha.Context): void {
    const suites = this.test?.parent?.suites ?? [];
    countFor(suites[0]?.file);
    for (const suite of suites) suite.beforeAll(() => countFor(suite.file));
    // A suite's own `before` hooks come first, so the previous suite already announces it.
    for (const [index, suite] of suites.entries()) suite.afterAll(() => countFor(suites[index + 1]?.file));
  },
};
