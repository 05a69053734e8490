/**
 * Finds out whether a cluster already exists, and so can have secrets in use. An empty state proves nothing: the real
 * one can be lost, or in another backend.
 */
import { existsSync } from "node:fs";
import { hostGroups } from "../../config/host-groups.ts";
import { types } from "../../model/resource-types.ts";
import { signOfCluster } from "../../operations/observed/unstored-cluster.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { groupVariables, hasCredentials } from "../../proxmox/credentials.ts";
import { readInventory } from "../../proxmox/vms/vm-inventory.ts";
import { clusterFiles } from "../cluster-state/cluster-files.ts";
import { ClusterState } from "../cluster-state/cluster-state.ts";
import { probePort } from "../doctor/addresses.ts";
import type { EngineStack } from "../engine/engine.ts";
import { proxmoxOf, variablesOf } from "../engine/proxmox.ts";

/** The cluster exists, but is not in the state. The message is the evidence that it exists. */
export class UnstoredCluster extends Error {}

/**
 * Returns the kubeconfig of a stack's cluster; undefined if Kubernetes has never run there.
 * @throws UnstoredCluster; Error if that is unknown
 */
export async function existingKubeconfig(
  stack: EngineStack,
  { facts, shared }: ClusterPlan,
): Promise<string | undefined> {
  const { engine, name, deployed } = stack;
  const clusterState = deployed.resources.isEmpty ? undefined : await ClusterState.read(stack);
  const isImporting = deployed.resources.has(types.unfinishedImport);
  if (clusterState?.outputs.kubeconfig || deployed.isBootstrapped || isImporting) {
    const kubeconfig = await clusterState?.kubeconfig();
    if (!kubeconfig) throw new Error("the state has no kubeconfig, and no control plane has issued one");
    return kubeconfig;
  }
  const saved = clusterFiles(engine.folders, name).kubeconfig;
  if (existsSync(saved)) throw new UnstoredCluster(`${saved} exists (delete it if you have destroyed the cluster)`);
  const { proxmox } = shared;
  const env = await variablesOf(engine, name, proxmox);
  const canAsk = hostGroups(proxmox).some((group) => hasCredentials(groupVariables(proxmox, group, env)));
  const sign = await signOfCluster(facts, deployed.nodes, {
    isOpen: async (address, port) => (await probePort(address, port)) === "open",
    inventory: canAsk ? () => proxmoxOf(engine, name, proxmox).then(readInventory) : undefined,
  });
  if (!sign.isKnown) throw new Error(sign.reason);
  if (sign.value) throw new UnstoredCluster(sign.value);
  return undefined;
}
