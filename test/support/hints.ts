import type Mocha from "mocha";
import { type Invocation, setInvocation } from "../../src/config/hint-context.ts";

/** A command that runs in a test sets its command line for the whole worker, which then runs other files. */
export const mochaHooks = {
  // Without --parallel, a root hook only runs once for all files.
  beforeAll(this: Mocha.Context): void {
    const lastSuites = new Map(this.test?.parent?.suites.map((suite) => [suite.file, suite]));
    for (const suite of lastSuites.values()) suite.afterAll(() => setInvocation(undefined));
  },
};

/**
 * Runs `work` with the hints of a command line.
 * @param ofPrograms stacks that a `Cluster` with arguments defines
 */
export function calledWith<T>(invocation: Invocation | undefined, work: () => T, ofPrograms: string[] = []): T {
  setInvocation(invocation, (stack) => ofPrograms.includes(stack));
  try {
    return work();
  } finally {
    setInvocation(undefined);
  }
}
