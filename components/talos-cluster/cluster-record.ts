import * as pulumi from "@pulumi/pulumi";
import { unfinished } from "../../src/model/canaries.ts";
import { afterUp } from "../../src/operations/hooks/after-up.ts";
import { partitionsToEncrypt } from "../../src/talos/config/partition-encryption.ts";
import type { AppliedConfiguration } from "./applied-configuration.ts";
import type { ClusterContext } from "./args.ts";
import type { NodeLifecycle } from "./node-lifecycle.ts";
import { nodeRecords } from "./node-records.ts";

interface Inputs {
  talosconfig: pulumi.Output<string>;
  /** The version of Orrery's configuration patches (the "form") that each node has, by node name. */
  forms: ReadonlyMap<string, AppliedConfiguration["record"]>;
  bootstrap: pulumi.Resource;
  lifecycle: NodeLifecycle;
}

/**
 * Returns the outputs of the `TalosCluster` component, from which the next run reads what this one has begun. The
 * stack's outputs cannot serve for that, because there are none before its first `up` succeeds.
 */
export function clusterRecord(
  cluster: ClusterContext,
  { talosconfig, forms, bootstrap, lifecycle }: Inputs,
): pulumi.Inputs {
  const { facts, deployed, deployedStack } = cluster;
  const { hooks, publicRecords } = lifecycle;
  const nodes = nodeRecords(
    facts,
    deployed,
    (node) => publicRecords.forState(node),
    forms,
    (node) => partitionsToEncrypt(cluster, node),
  );
  const { talos, kubernetes, cilium } = facts.release;
  const release = { name: facts.releaseName, talos, kubernetes, cilium, schematic: cluster.image.schematic };
  // Only store the new versions once the checks before the first change have passed, because a refused run must not
  // record that an upgrade has begun.
  const mayBegin = Promise.resolve(deployedStack.preflight?.whenPassed);
  const due = pulumi.output(hooks.revert ? bootstrap.urn : mayBegin.then(() => ""));
  const canaries = cluster.canaries && { nodes: cluster.canaries.nodes, release: cluster.canaries.release };
  // Canaries are the nodes that are upgraded first. Until an upgrade is fully reverted, they count as unfinished.
  const touched = canaries ?? deployed.canaries;
  return {
    talosconfig,
    release: due.apply(() => ({ ...release, ...hooks.revertedUpgrade })),
    ...(touched ? { canaries: due.apply(() => (hooks.revertedUpgrade ? unfinished(touched) : canaries)) } : {}),
    nodes,
    ...(deployed.vmRecords ? { vmRecords: afterUp(deployed.vmRecords) } : {}),
    ...(facts.tokenIssuer ? { tokenIssuer: facts.tokenIssuer } : {}),
    ...(deployedStack.checkout ? { checkout: deployedStack.checkout } : {}),
    ...(cluster.cilium ? { isCiliumFirst: true } : {}),
  };
}
