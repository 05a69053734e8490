/** Applies the default versions that the state records to a plan from the stack files, as the program does. */
import type { Defaults } from "../../config/defaults.ts";
import type { StackFiles } from "../../config/index.ts";
import { deployedDefaults, keptDefaults, needsState, siteDefaults } from "../../program/charts/kept-defaults.ts";
import { sharedStack } from "../../program/names.ts";
import { type ClusterPlan, checkCluster } from "../../program/plan/plan.ts";
import type { Engine, EngineStack } from "../engine/engine.ts";
import { outputsIn } from "../state/format.ts";

/** Unlike `sharedOutputs`, this can be called before the run has deployed the stack `shared`. */
export async function readSiteDefaults(engine: Engine): Promise<Defaults> {
  return siteDefaults(outputsIn((await engine.readState(sharedStack)) ?? {}));
}

/** @param plan from `select`, which has compared the stack with all others */
export async function withStoredDefaults(
  plan: ClusterPlan,
  files: StackFiles,
  stack: EngineStack,
): Promise<ClusterPlan> {
  if (!needsState(plan.facts.release) && !plan.managed) return plan;
  const { deployed, engine, name } = stack;
  const kept = keptDefaults(plan.config, deployed, deployedDefaults(deployed) ?? (await readSiteDefaults(engine)));
  return (Object.keys(kept).length > 0 && checkCluster(name, { ...files, isCompared: true }, { kept }).plan) || plan;
}
