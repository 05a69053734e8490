import type { StackFiles } from "../../config/load.ts";
import { checkCluster } from "../../program/plan/plan.ts";
import { expectedSecrets } from "../../program/plan/secrets.ts";
import type { Engine } from "../engine/engine.ts";
import { scriptVariables } from "../lab/enter-lab.ts";
import { setLabSecrets } from "../lab/random-secrets.ts";
import { clients } from "./lab-programs.ts";

/**
 * Prepares the lab for a program that can deploy any stack with the Automation API, and returns its variables.
 * Creates the stacks whose add-ons need secrets, because the lab encrypts those with the stack's key.
 */
export async function prepareScript(engine: Engine, files: StackFiles, program: string): Promise<NodeJS.ProcessEnv> {
  const { lab } = engine.settings;
  if (!lab || clients.includes(program)) return {};
  for (const stack of Object.keys(files.clusters)) {
    // The program reports a stack file that is not valid.
    const { plan } = checkCluster(stack, files);
    if (!plan || expectedSecrets(plan).length === 0) continue;
    await engine.openOrCreate(stack);
    await setLabSecrets(stack, engine.folders, plan);
  }
  return scriptVariables(lab);
}
