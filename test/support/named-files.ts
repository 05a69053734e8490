/** Fails a run in which a file that the command names has skipped all its tests. */
import { existsSync } from "node:fs";
import { relative, resolve } from "node:path";
import type Mocha from "mocha";

/** Mocha runs no hook if there is no test at all, so also set its option `failZero`. */
export function requireTestsIn(files: string[]): Mocha.RootHookObject {
  function requireTests(this: Mocha.Context): void {
    const tests: Mocha.Test[] = [];
    this.test?.parent?.eachTest((test) => tests.push(test));
    const skipped = files.filter((file) => areSkipped(tests.filter((test) => test.file === resolve(file))));
    const lines = skipped.map((file) => `${relative(".", file)} skipped all its tests; provide what it needs`);
    if (lines.length > 0) throw new Error(lines.join("\n"));
  }
  return { afterAll: requireTests };
}

/** A test has no state if `--grep` or `--bail` has left it out. */
function areSkipped(tests: Mocha.Test[]): boolean {
  const reached = tests.filter(({ state }) => state);
  return (reached.length > 0 ? reached : tests).every((test) => test.isPending());
}

/** For Mocha's option `--require`. A pattern names no file. */
export function mochaHooks(): Mocha.RootHookObject {
  return requireTestsIn(process.argv.filter((arg) => arg.endsWith(".test.ts") && existsSync(arg)));
}
