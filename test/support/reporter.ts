import { relative } from "node:path";
import Mocha from "mocha";
import { projectFolder } from "../../src/setup/places.js";
import { statusLine } from "../../src/setup/progress.ts";
import { engineRuns } from "./engine-runs.ts";

const { Base } = Mocha.reporters;
const { EVENT_HOOK_END, EVENT_RUN_END, EVENT_TEST_END, EVENT_TEST_FAIL, EVENT_TEST_PENDING } = Mocha.Runner.constants;

const slowestCount = 10;

/** Shows the progress, each failed or skipped test at once, and a summary. `--reporter spec` lists all tests instead. */
export default class Reporter extends Base {
  private readonly durationsMs = new Map<string, number>();

  constructor(runner: Mocha.Runner, options: Mocha.MochaOptions & { files: string[] }) {
    super(runner, options);
    // Without `--parallel`, a test can capture the output of this process, and must not get the progress.
    const { isTTY, columns, write } = process.stdout;
    const output = { isTTY, columns, write: write.bind(process.stdout) };
    const { print, stop } = statusLine(output, () => this.progress(options.files.length));
    runner.on(EVENT_TEST_FAIL, (test) => {
      print(`  failed${test.file ? ` in ${relative(projectFolder, test.file)}` : ""}:`);
      Base.list([test]);
    });
    runner.on(EVENT_TEST_PENDING, (test) => print(`  skipped: ${test.fullTitle()}`));
    runner.on(EVENT_TEST_END, (test) => this.count(test));
    runner.on(EVENT_HOOK_END, (hook) => this.count(hook));
    runner.once(EVENT_RUN_END, () => {
      stop();
      this.printCosts();
      this.epilogue();
    });
  }

  private progress(fileCount: number): string {
    const { passes, failures } = this.stats;
    return `files: ${this.durationsMs.size} of ${fileCount}, tests passed: ${passes}, failed: ${failures}`;
  }

  private count({ file, duration = 0 }: Mocha.Runnable): void {
    if (file) this.durationsMs.set(file, (this.durationsMs.get(file) ?? 0) + duration);
  }

  /** `.ci/run` reads these lines for the budget of the core. */
  private printCosts(): void {
    const runs = engineRuns();
    const files = [...this.durationsMs]
      .sort(([, one], [, other]) => other - one)
      .filter(([file, ms], rank) => (rank < slowestCount && ms >= 1000) || runs.has(file));
    if (files.length > 0) console.log("\n  The slowest files, and those that ran the engine:");
    for (const [file, ms] of files.reverse()) {
      const [seconds, count] = [(ms / 1000).toFixed(), String(runs.get(file) ?? 0)];
      console.log(`${seconds.padStart(7)}s ${count.padStart(4)} runs  ${relative(projectFolder, file)}`);
    }
  }
}
