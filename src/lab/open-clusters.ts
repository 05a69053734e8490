import { join } from "node:path";
import { Repositories } from "./git/repositories.ts";
import { harvesterHypervisor } from "./harvester/hypervisor.ts";
import { openKubernetes } from "./kubernetes/open.ts";
import { proxmoxHypervisor } from "./proxmox/clones.ts";
import { diskHost } from "./proxmox/csi-volumes.ts";
import { DataCenter } from "./proxmox/datacenter.ts";
import { openBuckets } from "./s3/buckets.ts";
import { Guests } from "./talos/guests.ts";
import { openTalos } from "./talos/open.ts";
import type { World } from "./world/world.ts";

/**
 * Opens the machines in a lab's folder and the clusters on them. Connects Cluster API's controllers to their
 * hypervisors, and the CSI plugin to the VMs.
 * @param kubeconfig of a real Kubernetes cluster, which replaces those of the lab. @default none
 */
export function openClusters(world: World, folder: string, kubeconfig?: string) {
  openBuckets(world, folder);
  const talos = openTalos(world, folder, kubeconfig);
  const repositories = new Repositories(join(folder, "repositories"));
  const { provider, clusters } = openKubernetes(world, talos.clusters, repositories);
  if (kubeconfig) clusters.cniRunning = () => true;
  talos.connectKubernetes(clusters);
  const dataCenter = new DataCenter(world);
  clusters.hypervisors = [proxmoxHypervisor(dataCenter, talos.power), harvesterHypervisor(world)];
  clusters.guests = new Guests(talos.api);
  clusters.diskHost = diskHost(dataCenter);
  return { talos, repositories, kubernetes: provider, dataCenter };
}
