/**
 * Arguments and outputs for the run in which `recover` reinstalls the lost nodes before it restores an etcd snapshot.
 * That run excludes everything that needs Kubernetes.
 */
import * as pulumi from "@pulumi/pulumi";
import type { PlatformAddonsArgs } from "../../../components/platform-addons/args.ts";
import type { TalosCluster } from "../../../components/talos-cluster.ts";
import type { Outputs } from "../options.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import { platformArgs } from "./component-args.ts";
import { recordOf } from "./record.ts";

export function platformBeforeRestore(plan: CheckedPlan, talos: TalosCluster): PlatformAddonsArgs {
  return { ...platformArgs(plan, talos), addons: [], around: [], ciliumObjects: undefined };
}

/** Returns the outputs of the last `up`, which the cluster keeps in this run. */
export function outputsBeforeRestore(plan: CheckedPlan, talos: TalosCluster): Outputs {
  const stored = plan.deployed.outputs?.() ?? {};
  const all = Object.entries(stored).map(([name, value]) => [name, pulumi.secret(value)]);
  return { ...Object.fromEntries(all), ...recordOf(stored), nodeChanges: talos.lifecycle.settle().then(() => ({})) };
}
