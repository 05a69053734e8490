import { findDisplaced } from "../../../operations/observed/addresses.ts";
import { describeDisplaced } from "../../../operations/observed/find-machine.ts";
import type { ClusterState } from "../../cluster-state/cluster-state.ts";
import type { StackRun } from "../stack-run.ts";

export type LocatedCluster = Awaited<ReturnType<ClusterState["running"]>>;

/** Reports the nodes that run at their `maintenanceAddress`, and returns the cluster with those addresses. */
export async function locateCluster(run: StackRun, clusterState: ClusterState): Promise<LocatedCluster> {
  const cluster = await clusterState.running();
  if (run.isShutDown) return cluster;
  const displaced = await findDisplaced(cluster, (name) => {
    const planned = run.plan?.facts.nodes.find((node) => node.name === name);
    return (planned?.metal ?? clusterState.deployed.nodes.get(name))?.maintenanceAddress;
  });
  const nodes = cluster.nodes.map((node) => {
    const address = displaced.get(node.name);
    if (address) run.outcome.warnings.push(describeDisplaced(node, address));
    return { ...node, address: address ?? node.address };
  });
  return { ...cluster, nodes };
}
