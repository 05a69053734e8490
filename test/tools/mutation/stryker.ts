/** Runs StrykerJS for one group of sources, in the copy of the project. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { helmForTests } from "../../../tools/test-tools.ts";
import type { Group } from "./groups.ts";
import type { MutatedFiles } from "./report.ts";
import { fileOf, patternsOf } from "./select.ts";

export interface Workplace {
  /** Has the copy in `project`, and the temporary files of the tests in `tmp`. */
  folder: string;
  strykerPackages: string;
  jobs: number;
  signal: AbortSignal;
}

/** @throws Error if Stryker fails, for example because a test fails without a mutation */
export async function mutate(group: Group, place: Workplace): Promise<MutatedFiles> {
  const { folder, strykerPackages, signal } = place;
  const [configFile, reportFile] = [join(folder, "stryker.json"), join(folder, "report.json")];
  writeFileSync(configFile, JSON.stringify(configOf(group, place, reportFile)));
  const temporary = join(folder, "tmp");
  const stryker = spawn(
    process.execPath,
    [join(strykerPackages, "@stryker-mutator/core/bin/stryker.js"), "run", configFile],
    {
      cwd: join(folder, "project"),
      env: { ...process.env, TMPDIR: temporary, ORRERY_TEST_RUN: temporary, ORRERY_HELM: helmForTests([]) },
      stdio: "inherit",
    },
  );
  const stop = (): void => void stryker.kill();
  signal.addEventListener("abort", stop);
  const [code] = await once(stryker, "close");
  signal.removeEventListener("abort", stop);
  signal.throwIfAborted();
  if (code !== 0) throw new Error(`Stryker has failed for ${group.sources.join(", ")}`);
  return JSON.parse(readFileSync(reportFile, "utf8")).files;
}

function configOf({ sources, tests }: Group, { folder, strykerPackages, jobs }: Workplace, reportFile: string): object {
  const textOf = (source: string): string => readFileSync(join(folder, "project", fileOf(source)), "utf8");
  return {
    mutate: sources.flatMap((source) => patternsOf(source, textOf(source))),
    // Stryker need not search the whole project. The tests find all other files in place.
    ignorePatterns: ["**", ...[...sources.map(fileOf), ...tests].map((file) => `!/${file}`)],
    // Most strings are messages.
    mutator: { excludedMutations: ["StringLiteral"] },
    // A mutation of a module's constants needs a new process, and all tests.
    ignoreStatic: true,
    // The working directory is already a copy.
    inPlace: true,
    disableTypeChecks: false,
    plugins: [join(strykerPackages, "@stryker-mutator/mocha-runner/dist/src/index.js")],
    testRunner: "mocha",
    mochaOptions: {
      "no-config": true,
      require: ["./test/support/engine.ts", "./test/tools/mutation/same-process.ts"],
      spec: tests,
    },
    coverageAnalysis: "perTest",
    concurrency: jobs,
    // A timeout counts as caught, so a busy machine must not cause one.
    timeoutMS: 15_000,
    timeoutFactor: 3,
    dryRunTimeoutMinutes: 30,
    logLevel: "warn",
    reporters: process.stdout.isTTY ? ["json", "progress"] : ["json"],
    jsonReporter: { fileName: reportFile },
  };
}
