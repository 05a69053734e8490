import { relative } from "node:path";
import Mocha from "mocha";
import { projectFolder } from "../../setup/places.js";
import { engineRuns } from "./engine-runs.ts";

const { Base, Spec } = Mocha.reporters;
const { EVENT_HOOK_END, EVENT_RUN_END, EVENT_TEST_END, EVENT_TEST_FAIL } = Mocha.Runner.constants;

/** Mocha's usual output for a long run: it also shows each error at once, and ends with the cost of each file. */
export default class Reporter extends Spec {
  private readonly durationsMs = new Map<string, number>();

  constructor(runner: Mocha.Runner, options: Mocha.MochaOptions) {
    super(runner, options);
    runner.on(EVENT_TEST_FAIL, (test) => Base.list([test]));
    runner.on(EVENT_TEST_END, (test) => this.count(test));
    runner.on(EVENT_HOOK_END, (hook) => this.count(hook));
    // Before Mocha's totals and failures, which stay at the end.
    runner.prependOnceListener(EVENT_RUN_END, () => this.printCosts());
  }

  private count({ file, duration = 0 }: Mocha.Runnable): void {
    if (file) this.durationsMs.set(file, (this.durationsMs.get(file) ?? 0) + duration);
  }

  /** `.ci/run` reads these lines for the budget of the core. */
  private printCosts(): void {
    const runs = engineRuns();
    const files = [...this.durationsMs].filter(([file, ms]) => ms >= 1000 || runs.has(file));
    if (files.length > 0) console.log("  Files that ran the engine, or took a second or more:");
    for (const [file, ms] of files.sort(([, one], [, other]) => one - other)) {
      const [seconds, count] = [(ms / 1000).toFixed(), String(runs.get(file) ?? 0)];
      console.log(`${seconds.padStart(7)}s ${count.padStart(4)} runs  ${relative(projectFolder, file)}`);
    }
  }
}
