/** Computes the effect of a failed host on the clusters. Pure functions. */
import { type FleetView, isControlPlane, isDeployed, type NodeView } from "./fleet-view.ts";

export interface Impact {
  cluster: string;
  /** Stack with the cluster: its own, or that of its management cluster. */
  stack: string;
  /** Its nodes on the host. */
  nodes: NodeView[];
  /** `left` does not count the nodes that are down already. */
  etcd: { members: number; left: number };
  workers: { all: number; lost: number; left: number };
  losesQuorum: boolean;
  losesAllWorkers: boolean;
}

/** Returns the impact on each cluster with nodes on the host, the worst first. */
export function impactsOf(host: string, { clusters, downstream }: FleetView): Impact[] {
  const impacts = [...clusters, ...downstream].flatMap((cluster): Impact[] => {
    const all = cluster.nodes.filter(isDeployed);
    const nodes = all.filter((node) => node.host === host);
    if (nodes.length === 0) return [];
    const left = (some: NodeView[]) => some.filter((node) => node.host !== host && !node.isDown).length;
    const [members, others] = [all.filter(isControlPlane), all.filter((node) => !isControlPlane(node))];
    const etcd = { members: members.length, left: left(members) };
    const workers = {
      all: others.length,
      lost: others.filter((node) => node.host === host).length,
      left: left(others),
    };
    return [
      {
        ...{ cluster: cluster.name, stack: "parent" in cluster ? cluster.parent : cluster.name, nodes, etcd, workers },
        losesQuorum: nodes.some(isControlPlane) && etcd.left <= etcd.members / 2,
        losesAllWorkers: workers.lost > 0 && workers.left === 0,
      },
    ];
  });
  const weight = ({ losesQuorum, losesAllWorkers }: Impact) => 2 * Number(losesQuorum) + Number(losesAllWorkers);
  return impacts.sort((a, b) => weight(b) - weight(a));
}
