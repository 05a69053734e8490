import type { StackReference } from "@pulumi/pulumi";
import { keysIn } from "../../../config/public-keys.ts";
import { refusals, warnings } from "../../../model/findings.ts";
import { enforceOnPlan } from "../../../operations/guards/plan-verdicts.ts";
import { type KeyHistory, type KeySettings, retiredAfter, retiredProblem } from "../operations/retired-keys.ts";

/**
 * Refuses a key that this stack or `shared` has retired, and returns the retired keys of this stack.
 * @param shared its reference. @default this stack is `shared`
 */
export async function checkRetiredKeys(
  stack: string,
  history: KeyHistory,
  settings: KeySettings | undefined,
  shared?: StackReference,
): Promise<string[]> {
  const ofSite = settings && shared ? keysIn((await shared.getOutputDetails("retiredKeys")).value) : [];
  const isDeployed = (key: string): boolean => history.deployed.includes(key);
  const problem = retiredProblem([...history.retired, ...ofSite.filter((key) => !isDeployed(key))], settings);
  await enforceOnPlan(stack, "retired-key", problem ? refusals(problem) : warnings(retiredProblem(ofSite, settings)));
  return retiredAfter(history, settings);
}
