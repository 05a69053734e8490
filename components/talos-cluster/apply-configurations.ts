/** Sends each node its machine configuration, in the order of a rollout. */
import * as pulumi from "@pulumi/pulumi";
import { ConfigurationApply } from "@pulumiverse/talos/machine/configurationApply.js";
import type { Secrets } from "@pulumiverse/talos/machine/secrets.js";
import { machineParts } from "../../machines/nodes/machine-parts.ts";
import { withShortTraces } from "../../machines/tools/short-traces.ts";
import type { NodePlan } from "../../model/facts.ts";
import { splitOffline } from "../../model/offline.ts";
import { types } from "../../model/resource-types.ts";
import { whenRegistered } from "../../operations/hooks/hooks.ts";
import type { NodeHooks } from "../../operations/nodes/node-hooks.ts";
import { controlPlanePredecessors, rolloutPredecessors, rolloutWaves } from "../../operations/nodes/rollout.ts";
import { addressOf, type ClusterContext, nodesWith } from "./args.ts";
import { frozenConfiguration } from "./frozen-configuration.ts";
import { metalEndpoint } from "./metal-endpoint.ts";

/** The maps use the names of the nodes. */
interface Inputs {
  secrets: Secrets;
  configurations: ReadonlyMap<string, pulumi.Output<string>>;
  vms: ReadonlyMap<string, pulumi.Resource>;
  hooks: NodeHooks;
}

/** Returns the resource of each node, by its name. */
export function applyConfigurations(cluster: ClusterContext, inputs: Inputs): Map<string, ConfigurationApply> {
  const { parent, deployed, config, correctsState } = cluster;
  const { secrets, configurations, vms, hooks } = inputs;
  const { nodes, offline = [] } = splitOffline(nodesWith(types.configurationApply, cluster));
  const waves = rolloutWaves(nodes, config.rollout.workersAtOnce);
  const configured = new Map<string, ConfigurationApply>();
  const resourcesOf: ResourcesOf = (names = []) => names.flatMap((name) => configured.get(name) ?? []);
  const dependenciesOf = storedOrder(cluster, vms, waves, resourcesOf);
  const turnOf = orderOfRun(cluster, inputs, nodes, resourcesOf);
  const dependsOn = async (node: NodePlan): Promise<pulumi.Resource[]> => {
    await turnOf(node);
    return [secrets, ...dependenciesOf(node), ...((await cluster.cilium) ?? [])];
  };

  for (const node of [...waves.flat(), ...offline]) {
    const vm = vms.get(node.name);
    const frozen = frozenConfiguration(node, correctsState);
    const args = {
      node: addressOf(node),
      ...(node.metal ? { endpoint: metalEndpoint(node, deployed, configurations.get(node.name)) } : {}),
      // Maintenance mode only supports this mode. For a running node, the gate has already checked whether it can reboot.
      applyMode: "auto",
      // This write-only property is only stored once in the state, and a renewed certificate does not change the node.
      clientConfigurationWo: pulumi.secret(secrets.clientConfiguration),
      machineConfigurationInputWo: configurations.get(node.name),
      ...frozen.inputs,
    };
    const opts = {
      parent,
      dependsOn: dependsOn(node),
      hooks: hooks.configuration,
      ...(vm ? { deletedWith: vm } : {}),
      ...frozen.options,
    };
    configured.set(
      node.name,
      withShortTraces(() => new ConfigurationApply(node.name, args, opts)),
    );
  }
  return configured;
}

type ResourcesOf = (nodes?: string[]) => pulumi.Resource[];

/** Returns the dependencies that the state records for a node: its own machine, and the nodes before it. */
function storedOrder(
  { deployed, network }: ClusterContext,
  vms: Inputs["vms"],
  waves: NodePlan[][],
  resourcesOf: ResourcesOf,
): (node: NodePlan) => pulumi.Resource[] {
  const predecessors = rolloutPredecessors(waves, deployed);
  return (node) => {
    const vm = vms.get(node.name);
    const own = vm ? [vm, ...(machineParts.get(vm) ?? [])] : network;
    const names = predecessors.get(node.name);
    const before = resourcesOf(names);
    // Only the first nodes of a rollout depend on all VMs. With all new workers, the size of the state would be quadratic.
    const isNewWorker = node.role === "worker" && !names;
    return [...own, ...(before.length > 0 || isNewWorker ? before : vms.values())];
  };
}

/**
 * Returns a function that waits for a node's turn in this run, without a dependency in the state. The order of the
 * control planes follows the VIP, so a recorded one could contain a cycle.
 */
function orderOfRun(
  { deployed, netboot }: ClusterContext,
  { vms, hooks }: Inputs,
  nodes: NodePlan[],
  resourcesOf: ResourcesOf,
): (node: NodePlan) => Promise<void> {
  // All VMs are created and changed before the first node is configured, so that a node only leaves the cluster for one
  // reason at a time.
  const predecessors = whenRegistered([...vms.values()])
    .then(() => hooks.vipHolder())
    .then((holder) => controlPlanePredecessors(nodes, deployed, holder));
  return async ({ name }) => {
    if (netboot?.nodes.includes(name)) await netboot.tinkerbell.then(whenRegistered);
    await whenRegistered(resourcesOf((await predecessors).get(name)));
  };
}
