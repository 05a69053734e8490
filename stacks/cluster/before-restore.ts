import * as pulumi from "@pulumi/pulumi";
import { PlatformAddons } from "../../components/platform-addons.ts";
import type { TalosCluster } from "../../components/talos-cluster.ts";
import type { Outputs } from "../options.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import { platformArgs } from "./component-args.ts";
import { recordOf } from "./record.ts";

/**
 * Ends the run in which `recover` installs the lost nodes for a snapshot of etcd. That run excludes all that needs
 * Kubernetes, so the cluster keeps the outputs of its last `up`.
 */
export function beforeRestore(plan: CheckedPlan, talos: TalosCluster, opts: pulumi.ComponentResourceOptions): Outputs {
  const args = { ...platformArgs(plan, talos), addons: [], backups: undefined, ciliumObjects: undefined };
  const platform = new PlatformAddons(plan.facts.name, args, { ...opts, dependsOn: talos.ready, deletedWith: talos });
  plan.own?.onComponents({ talos, platform });
  const stored = plan.deployed.outputs?.() ?? {};
  const all = Object.entries(stored).map(([name, value]) => [name, pulumi.secret(value)]);
  return { ...Object.fromEntries(all), ...recordOf(stored), nodeChanges: talos.settle().then(() => ({})) };
}
