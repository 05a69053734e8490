/** Reads downstream clusters for guards, through their management cluster. */

import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { type Kubectl, listType, withKubectl } from "../../../operations/clients/kubectl.ts";
import { type Budget, lastingBudgets } from "../../../operations/gate/blocking-budgets.ts";
import type { Machine } from "../../../operations/managed/machines.ts";
import { machinesOf } from "../../../operations/managed/machines.ts";
import { inDownstream } from "../../../operations/managed/running-cluster.ts";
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
    budgets: (cluster) => inDownstream(kubectl, cluster, (inside) => lastingBudgets(inside)),
    stayingMachines: async (cluster) => (await machinesOf(kubectl, cluster)).filter(({ deleting }) => !deleting),
    volumes: (cluster) => readDownstreamVolumes(kubectl, cluster),
  };
}

/** @param purpose beginning of errors */
export function withManagementView<T>(
  kubeconfig: KubeconfigText,
  purpose: string,
  read: (view: ManagementView) => Promise<T>,
): Promise<T> {
  return withKubectl(kubeconfig, purpose, (kubectl) => read(managementView(kubectl)));
}
