/** Plans what the management cluster needs to look after the machines of a downstream cluster. */
import type { AddonPlan } from "../../../../addons/addon.ts";
import { infrastructures } from "../../../../config/downstream.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { clusterApiMachines } from "../../infrastructure/infrastructures.ts";
import type { LossSettings } from "../../operations/machine-loss.ts";
import {
  type MachineTask,
  machineConfigurator,
  machineLabeler,
  machineLoop,
} from "../../resources/services/machines.ts";
import { allowEgress } from "../../resources/services/objects.ts";
import { pushedLocally, stackSource } from "../../resources/services/secrets.ts";
import type { DownstreamCluster } from "../downstream-cluster.ts";
import type { Site } from "../implied-addons.ts";
import { isAutoscaled } from "../machine-groups.ts";
import type { Sources } from "./sources.ts";

/**
 * Adds the credentials of every configured hypervisor to the sources, because with `takesOver`, a commit can add the
 * first cluster on one without a run of Pulumi.
 */
export function addHypervisorCredentials({ downstream }: Site, sources: Sources): void {
  if (!downstream.takesOver) return;
  const anyCluster = "";
  for (const name of infrastructures.filter((each) => downstream[each])) {
    sources.add(stackSource(clusterApiMachines[name].credentials(anyCluster, downstream)));
  }
}

/**
 * Plans the objects that give a cluster's namespace access to the hypervisor. With `takesOver`, Pulumi does not prepare
 * that namespace.
 */
export function planHypervisorAccess(
  { name, config }: DownstreamCluster,
  { downstream, offers }: Site,
  sources: Sources,
): KubernetesObject[] {
  if (!downstream.takesOver) return [];
  const credentials = clusterApiMachines[config.infrastructure].credentials(name, downstream);
  const copy = pushedLocally(credentials, sources.add(stackSource(credentials)));
  return offers["network-policies"] ? [...copy, allowEgress(name)] : copy;
}

/** Plans the Deployment `<cluster>-machines`, which keeps Cluster API from deleting a machine with data. */
export function planMachineLoop(
  cluster: DownstreamCluster,
  addons: readonly AddonPlan[],
  site: Site,
  allowedLoss: LossSettings,
): KubernetesObject[] {
  const task = additionalTask(cluster, addons);
  const hasSveltos = site.downstream.platform === "sveltos";
  return machineLoop(site.facts, cluster.name, allowedLoss, task, hasSveltos, isAutoscaled(cluster.config));
}

/** The loop also configures machines on Harvester, and labels those on Proxmox VE for the CSI driver. */
function additionalTask({ config, release }: DownstreamCluster, addons: readonly AddonPlan[]): MachineTask | undefined {
  if (config.infrastructure === "harvester") return machineConfigurator(release.talos);
  const driver = addons.find((addon) => addon.name === "proxmox-csi");
  const region = valueAt(driver?.values, ["node", "nodeSelector", "topology.kubernetes.io/region"]);
  return region === undefined ? undefined : machineLabeler(String(region));
}
