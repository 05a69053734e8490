/**
 * Saves a new process for each mutation of code that also runs while the tests are loaded, such as a guard of a fixture's
 * plan. With `ignoreStatic`, Stryker only activates such a mutation after loading, but still restarts the process for it.
 * Source: github.com/stryker-mutator/stryker-js, 10.1.1: packages/core/src/mutants/mutant-test-planner.ts (`canHotSwap`).
 */

/** Numbers of runs by the ID of a mutation. */
type Hits = Record<string, number>;

interface Instrumented {
  __stryker__?: { activeMutant?: string; mutantCoverage?: { static: Hits; perTest: Record<string, Hits> } };
}

export const mochaHooks = {
  afterAll(): void {
    const { activeMutant, mutantCoverage: coverage } = (globalThis as Instrumented).__stryker__ ?? {};
    if (!coverage || activeMutant !== undefined) return;
    for (const id of Object.values(coverage.perTest).flatMap(Object.keys)) delete coverage.static[id];
  },
};
