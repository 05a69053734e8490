import type * as pulumi from "@pulumi/pulumi";
import type { PlatformAddons } from "../../../components/platform-addons.ts";
import type { TalosClusterArgs } from "../../../components/talos-cluster/args.ts";
import type { CheckedPlan } from "./checked-plan.ts";

interface NetbootOrder {
  forNodes: Pick<TalosClusterArgs, "netboot">;
  /** Passes the resources of Tinkerbell to the nodes that wait for them. */
  resolve(platform: PlatformAddons): void;
}

/**
 * Makes new workers wait for the cluster's own Tinkerbell, which boots them over the network. Pulumi's Talos provider
 * only waits ten minutes for a node, so it must not start earlier.
 */
export function netbootOrder(stack: string, { facts, deployed }: CheckedPlan): NetbootOrder {
  const nodes = facts.nodes
    .filter(({ name, metal }) => metal?.netboot === stack && deployed.nodes.get(name)?.address === undefined)
    .map(({ name }) => name);
  const tinkerbell = Promise.withResolvers<pulumi.Resource[]>();
  return {
    forNodes: { netboot: { nodes, tinkerbell: tinkerbell.promise } },
    resolve: (platform) => tinkerbell.resolve(platform.resourcesOf("tinkerbell")),
  };
}
