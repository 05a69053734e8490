/** Supports programs that pass the complete arguments, or that use members which are internal to Orrery. */
import * as pulumi from "@pulumi/pulumi";
import { machineRequirements } from "../../catalogue/plan/addon-plan.ts";
import type { UpgradeTimes } from "../../model/facts.ts";
import { DeployedStack } from "../../operations/guards/deployed-stack.ts";
import type { GivenOptions, Wired } from "../wiring.ts";
import { withoutPlan } from "../without-plan.ts";
import type { CompleteClusterArgs, TalosClusterArgs } from "./args.ts";
import type { NodeLifecycle } from "./node-lifecycle.ts";

/** Adds the arguments that such a program can omit. */
export function clusterWithoutPlan(
  name: string,
  given: TalosClusterArgs,
  opts?: GivenOptions,
): Wired<CompleteClusterArgs> {
  const wired = withoutPlan("TalosCluster", name, given, opts);
  return { ...wired, args: withDefaults(given) };
}

function withDefaults(args: TalosClusterArgs): CompleteClusterArgs {
  return {
    ...args,
    requirements: args.requirements ?? machineRequirements(args.addons ?? []),
    snapshotFolder: args.snapshotFolder ?? ".orrery/snapshots",
    deployedStack: args.deployedStack ?? new DeployedStack([], args.destroying),
    beforeChanges: args.beforeChanges ?? (async () => {}),
  };
}

/** A `ComponentResource` with the members of `TalosCluster` that have moved to its life cycle. */
export abstract class TalosClusterCompat extends pulumi.ComponentResource {
  /** @deprecated Internal to Orrery. */
  abstract readonly lifecycle: NodeLifecycle;

  /** @deprecated Internal to Orrery. */
  readonly settle = (): Promise<string[]> => this.lifecycle.settle();
  /** @deprecated Internal to Orrery. */
  readonly isUpgraded = (): Promise<boolean> => this.lifecycle.hooks.isUpgraded();
  /** @deprecated Internal to Orrery. */
  readonly upgradeTimes = (): UpgradeTimes | undefined => this.lifecycle.hooks.upgradeTimes;

  /** @deprecated Internal to Orrery. */
  get whenSettled(): Promise<void> {
    return this.lifecycle.whenSettled;
  }

  /** @deprecated Internal to Orrery. */
  get pendingNodes(): readonly string[] {
    return this.lifecycle.pendingNodes;
  }

  /** @deprecated Internal to Orrery. */
  get configurations(): pulumi.Resource[] {
    return this.lifecycle.configurations;
  }
}
