import type { KubernetesObject } from "../../addons/addon.ts";
import { featureParts } from "../../features.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import type { Engine, EngineStack, StackOutputs } from "../engine/engine.ts";
import type { RunOutcome } from "../summary/outcome.ts";
import type { RunContext, StackRun } from "./stack-run.ts";

export type PlannedObjects = Pick<ClusterPlan, "addons"> & Partial<ClusterPlan>;

/** A feature's steps in the commands that run the engine, in the order of a run. */
export interface DeploySteps {
  /** Returns the objects other than add-ons that only Git manages, which leave the state before the engine runs. */
  objectsLeftToGit?(plan: PlannedObjects): KubernetesObject[];
  /** Throws if `up` lacks access that it needs for these clusters, before it changes `shared` or their states. */
  requireAccess?(context: RunContext, clusters: string[]): Promise<void>;
  /** Runs around the deployment of a stack in `up`, and can deploy it more than once. */
  aroundDeployment?(run: StackRun, stack: EngineStack, deploy: (stack: EngineStack) => Promise<void>): Promise<void>;
  /** Returns whether the last `up` lacked an object that can appear at any time, such as a PVC that Git creates. */
  awaitsObjects?(stack: EngineStack): Promise<boolean>;
  /** Describes the changes by Git or a tenant that wait for an `up`; undefined if the cluster does not answer. */
  waitingChanges?(run: StackRun, stack: EngineStack): Promise<string[] | undefined>;
  /** Returns whether the plan changes when a host is offline or in maintenance. */
  dependsOnHosts?(plan: ClusterPlan): boolean;
  /** Runs around the engine's update, after the user has confirmed it. */
  aroundApply?(run: StackRun, stack: EngineStack, apply: () => Promise<StackOutputs>): Promise<StackOutputs>;
  /** Runs after a successful `up` or `replace` of a stack, even if nothing has changed. */
  afterDeployment?(run: StackRun): void;
  /** Adds to the outcome of `preview` for a stack. */
  afterPreview?(run: StackRun): Promise<void>;
  /** Runs after the engine has destroyed a stack. */
  afterDestroy?(run: StackRun): void;
  /** Adds to the outcome of the whole run, after all stacks. */
  afterRun?(outcome: RunOutcome, engine: Engine): Promise<void>;
}

export function deploySteps(): readonly DeploySteps[] {
  return featureParts("deploySteps");
}

/** Deploys a stack inside the features' steps. Those of the first feature are the outermost. */
export function aroundDeployment(
  run: StackRun,
  stack: EngineStack,
  deploy: (stack: EngineStack) => Promise<void>,
): Promise<void> {
  return deploySteps().reduceRight<typeof deploy>(
    (inner, steps) => (current) => steps.aroundDeployment?.(run, current, inner) ?? inner(current),
    deploy,
  )(stack);
}

/** Like {@link aroundDeployment}, for the engine's update. */
export function aroundApply(
  run: StackRun,
  stack: EngineStack,
  apply: () => Promise<StackOutputs>,
): Promise<StackOutputs> {
  return deploySteps().reduceRight<typeof apply>(
    (inner, steps) => () => steps.aroundApply?.(run, stack, inner) ?? inner(),
    apply,
  )();
}
