import { catalogue } from "../../../catalogue/index.ts";
import type { Deployed } from "../../../model/facts.ts";
import { liveFacts } from "../../../operations/guards/live-facts.ts";
import type { ClusterPlan } from "../../plan/plan.ts";

/**
 * Warns about deployed add-ons that have not started. Only the `up` that installs an add-on waits for its start. Later
 * runs only warn, because they must be able to repair or remove the add-on.
 */
export async function unstartedWarnings({ addons, facts }: ClusterPlan, deployed: Deployed): Promise<string[]> {
  const warnings = addons.map(async ({ name, namespace }) => {
    const { start } = catalogue().find((entry) => entry.name === name) ?? {};
    if (!start || !deployed.chartOf?.(name)) return [];
    const found = await liveFacts(facts.name, deployed, 15).startReasons(start, namespace.name);
    if (!found.isKnown) return [`cannot check whether ${start.name} runs: ${found.reason}`];
    return found.value.map((reason) => `at the start of this run, ${start.name} ${start.harm}: ${reason}`);
  });
  return (await Promise.all(warnings)).flat();
}
