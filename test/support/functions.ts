import { prepareFunctions } from "../../lab/kubernetes/crossplane/functions.ts";
import { needsOf } from "../../tools/test-tools.js";

/** Builds the program for the lab's Crossplane. Mocha calls it before it starts workers, which would all build it. */
export function mochaGlobalSetup(): void {
  if (needsOf(process.argv.slice(2)).includes("Crossplane's functions")) prepareFunctions();
}
