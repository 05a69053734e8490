/** Sends each node its machine configuration, in the order of a rollout. An upgrade precedes the first node that needs it. */
import * as pulumi from "@pulumi/pulumi";
import { ConfigurationApply } from "@pulumiverse/talos/machine/configurationApply.js";
import type { Secrets } from "@pulumiverse/talos/machine/secrets.js";
import type { NodePlan } from "../../src/model/facts.ts";
import { splitOffline } from "../../src/model/offline.ts";
import { types } from "../../src/model/resource-types.ts";
import { whenRegistered } from "../../src/operations/hooks/hooks.ts";
import type { NodeHooks } from "../../src/operations/nodes/node-hooks.ts";
import { controlPlanePredecessors, rolloutPredecessors, rolloutWaves } from "../../src/operations/nodes/rollout.ts";
import { machineParts } from "../../src/talos/nodes/machine-parts.ts";
import { withShortTraces } from "../../src/util/short-traces.ts";
import { asDependsOn } from "../depends-on.ts";
import { addressOf, type ClusterContext, nodesWith } from "./args.ts";
import { frozenConfiguration } from "./frozen-configuration.ts";
import { metalEndpoint } from "./metal-endpoint.ts";
import { upgradeStep } from "./upgrade-step.ts";

/** The maps use the names of the nodes. */
interface Inputs {
  secrets: Secrets;
  configurations: ReadonlyMap<string, pulumi.Output<string>>;
  vms: ReadonlyMap<string, pulumi.Resource>;
  hooks: NodeHooks;
}

/** Registers a `ConfigurationApply` for each node, and returns them by node name. */
export function applyConfigurations(cluster: ClusterContext, inputs: Inputs): Map<string, ConfigurationApply> {
  const { parent, deployed, config, correctsState } = cluster;
  const { secrets, configurations, vms, hooks } = inputs;
  const { nodes, offline = [] } = splitOffline(nodesWith(types.configurationApply, cluster));
  const waves = rolloutWaves(nodes, config.rollout.workersAtOnce);
  const configured = new Map<string, ConfigurationApply>();
  const resourcesOf: ResourcesOf = (names = []) => names.flatMap((name) => configured.get(name) ?? []);
  const dependenciesOf = storedOrder(cluster, vms, waves, resourcesOf);
  const { turnOf, turnOfUpgrade } = orderOfRun(cluster, inputs, waves, resourcesOf);
  const machines = [secrets, ...vms.values()];
  const upgrade = upgradeStep(cluster, { upgrade: hooks.upgrade, machines, first: turnOfUpgrade });
  const clientConfiguration = pulumi.secret(secrets.clientConfiguration);
  const dependsOn = async (node: NodePlan): Promise<pulumi.Resource[]> => {
    await turnOf(node);
    if ((await hooks.upgrade.waiting).includes(node.name)) await whenRegistered([upgrade]);
    return [secrets, ...dependenciesOf(node), ...((await cluster.cilium) ?? [])];
  };

  for (const node of [...waves.flat(), ...offline]) {
    const vm = vms.get(node.name);
    const frozen = frozenConfiguration(node, correctsState);
    const args = {
      node: addressOf(node),
      ...(node.metal ? { endpoint: metalEndpoint(node, deployed, configurations.get(node.name)) } : {}),
      // Maintenance mode only supports `auto`. For a running node, a hook has already checked whether it is safe to
      // reboot.
      applyMode: "auto",
      // The provider's write-only (`Wo`) property is only stored once in the state, and a renewed certificate in it
      // does not change the node.
      clientConfigurationWo: clientConfiguration,
      machineConfigurationInputWo: configurations.get(node.name),
      ...frozen.inputs,
    };
    const opts = {
      parent,
      // Wrap the promise in a list. Otherwise Pulumi's `mergeOptions` turns it into outputs, which are slow because the
      // SDK searches every property of the resources in them.
      dependsOn: asDependsOn([dependsOn(node)]),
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
    // Only the first nodes of a rollout depend on all VMs. If every new worker did too, the state would grow
    // quadratically.
    const isNewWorker = node.role === "worker" && !names;
    return [...own, ...(before.length > 0 || isNewWorker ? before : vms.values())];
  };
}

interface Turns {
  turnOf: (node: NodePlan) => Promise<void>;
  /** Resolves to the first node that waits for the upgrade, once the nodes before it have changed. */
  turnOfUpgrade: Promise<string | undefined>;
}

/**
 * Makes each node wait for its turn in this run, without recording a dependency in the state. The order of the control
 * plane nodes depends on which one holds the VIP, and the position of the upgrade depends on the canaries, so a
 * recorded order could contain a cycle.
 */
function orderOfRun(
  { deployed, netboot }: ClusterContext,
  { vms, hooks }: Inputs,
  waves: NodePlan[][],
  resourcesOf: ResourcesOf,
): Turns {
  const nodes = waves.flat();
  // All VMs are created and changed before the first node is configured, so that a VM restart and a configuration
  // change never take nodes down at the same time.
  const predecessors = whenRegistered([...vms.values()])
    .then(() => hooks.vipHolder())
    .then((holder) => controlPlanePredecessors(nodes, deployed, holder));
  const turnOf = async ({ name }: NodePlan): Promise<void> => {
    if (netboot?.nodes.includes(name)) await netboot.tinkerbell.then(whenRegistered);
    await whenRegistered(resourcesOf((await predecessors).get(name)));
  };
  const turnOfUpgrade = hooks.upgrade.waiting.then(async (waiting) => {
    if (waiting.length === 0) return undefined;
    const order = new Map([...(await predecessors), ...rolloutPredecessors(waves, deployed)]);
    const first = [...order.keys(), ...waiting].find((name) => waiting.includes(name)) ?? "";
    await whenRegistered(resourcesOf(order.get(first)));
    return first;
  });
  return { turnOf, turnOfUpgrade };
}
