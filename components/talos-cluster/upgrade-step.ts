import { Command } from "@pulumi/command/local/command.js";
import type * as pulumi from "@pulumi/pulumi";
import { upgradeName } from "../../src/model/upgrade-inputs.ts";
import type { UpgradeHooks } from "../../src/operations/nodes/upgrade-hooks.ts";
import type { ClusterContext } from "./args.ts";

interface Inputs {
  upgrade: UpgradeHooks;
  /** The secrets and the VMs. */
  machines: pulumi.Resource[];
  /**
   * Resolves to the name of the first node in the rollout whose configuration must wait for the upgrade, once Pulumi is
   * done with the nodes before it. The upgrade cannot start earlier. Resolves to undefined if no node has to wait.
   */
  first: Promise<string | undefined>;
}

/**
 * Creates the resource that stands for the cluster's upgrade in Pulumi's table and diff. It is a `Command` without a
 * command: its hooks upgrade the nodes before Pulumi creates or updates it. It cannot be a component resource, because
 * Pulumi also creates those when a destroy runs the program, which would trigger the hooks.
 */
export function upgradeStep(cluster: ClusterContext, { upgrade, machines, first }: Inputs): pulumi.Resource {
  const { name, parent, network, cilium, isImport } = cluster;
  const args = { environment: upgrade.inputs, addPreviousOutputInEnv: false };
  // An import skips the VMs and the network, and Pulumi cannot create a resource that depends on a skipped one.
  const dependsOn = isImport ? [] : first.then(async () => [...network, ...machines, ...((await cilium) ?? [])]);
  return upgrade.attach(first, (hooks) => new Command(upgradeName(name), args, { parent, dependsOn, hooks }));
}
