/** The invariant that `drift` is silent after a successful command. */
import type { TestSite } from "../support/site.ts";
import { driftOf } from "./conditions.ts";

/** Returns what `drift` reports for a deployed stack that has no changes from outside of Orrery. */
export async function falseAlarms(site: TestSite, stack: string): Promise<string[]> {
  const { failures, drift } = await driftOf(site, stack);
  return [...failures, ...drift].map((line) => `drift is not silent: ${line}`);
}
