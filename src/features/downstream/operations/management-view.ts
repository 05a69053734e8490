/** Reads downstream clusters for guards, through their management cluster. */

import { explained } from "../../../model/message.ts";
import { type Kubectl, listType } from "../../../operations/clients/kubectl.ts";
import { type Budget, lastingBudgets } from "../../../operations/gate/blocking-budgets.ts";
import { reachDownstream } from "../../../operations/managed/downstream-cluster.ts";
import type { Machine } from "../../../operations/managed/machines.ts";
import { machinesOf } from "../../../operations/managed/machines.ts";
import { type DownstreamVolumes, readDownstreamVolumes } from "./machine-loss.ts";

export interface ManagementView {
  list<T>(type: string): Promise<T[]>;
  machines(cluster: string): Promise<Machine[]>;
  budgets(cluster: string): Promise<Budget[]>;
  /** Returns the machines of a cluster that are not being deleted yet. */
  stayingMachines(cluster: string): Promise<Machine[]>;
  volumes(cluster: string): Promise<DownstreamVolumes>;
}

export function managementView(kubectl: Kubectl): ManagementView {
  return {
    list: (type) => listType(kubectl, type),
    machines: (cluster) => machinesOf(kubectl, cluster),
    budgets: async (cluster) =>
      explained("its Kubernetes API", lastingBudgets((await reachDownstream(kubectl, cluster)).kubectl)),
    stayingMachines: async (cluster) => (await machinesOf(kubectl, cluster)).filter(({ deleting }) => !deleting),
    volumes: (cluster) => readDownstreamVolumes(kubectl, cluster),
  };
}
