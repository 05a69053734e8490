import { Command } from "@pulumi/command/local/command.js";
import type * as pulumi from "@pulumi/pulumi";
import { upgradeName } from "../../src/model/upgrade-inputs.ts";
import type { UpgradeHooks } from "../../src/operations/nodes/upgrade-hooks.ts";
import type { ClusterContext } from "./args.ts";

interface Inputs {
  upgrade: UpgradeHooks;
  /** The secrets and the VMs. */
  machines: pulumi.Resource[];
  /** Resolves to the first node that waits for the upgrade, once it is that node's turn. */
  first: Promise<string | undefined>;
}

/**
 * Creates the resource that stands for the cluster's upgrade in Pulumi's table and diff. It runs no program: its hooks
 * upgrade the nodes. A component would not do, because a destroy also creates components.
 */
export function upgradeStep(cluster: ClusterContext, { upgrade, machines, first }: Inputs): pulumi.Resource {
  const { name, parent, network, cilium, isImport } = cluster;
  const args = { environment: upgrade.inputs, addPreviousOutputInEnv: false };
  // An import skips the VMs and the network, and Pulumi cannot create a resource that depends on a skipped one.
  const dependsOn = isImport ? [] : first.then(async () => [...network, ...machines, ...((await cilium) ?? [])]);
  return upgrade.attach(first, (hooks) => new Command(upgradeName(name), args, { parent, dependsOn, hooks }));
}
