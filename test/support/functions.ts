import { buildFunctions, hasFunctions } from "../../src/lab/kubernetes/crossplane/functions.ts";
import { needsOf } from "../../tools/test-tools.ts";

/**
 * Builds the program for the tests that use the lab's Crossplane without a command line. Mocha calls it before it starts
 * workers. The commands of the manual do not get this program.
 */
export async function mochaGlobalSetup(): Promise<void> {
  if (hasFunctions() || !needsOf(process.argv.slice(2)).includes("Crossplane's functions")) return;
  await buildFunctions(new AbortController().signal).catch(({ message }) =>
    console.error(`set-up: ${message}; the tests that need it will fail`),
  );
}
