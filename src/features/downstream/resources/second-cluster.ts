/** Keeps `up` from creating a cluster whose VMs exist, after its management cluster has lost the objects for them. */
import type * as pulumi from "@pulumi/pulumi";
import { settingsPlace } from "../../../config/command-name.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { explained } from "../../../model/message.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { kubeconfigFor, refusalHook, type Step } from "../../../operations/hooks/guard-hooks.ts";
import { type Client, clientOf } from "../../../proxmox/group-access.ts";
import { readInventory } from "../../../proxmox/vms/vm-inventory.ts";
import { managementView } from "../operations/management-view.ts";
import { proxmoxTypes } from "../operations/vm-match.ts";
import { downstreamRoleOf } from "../operations/vm-roles.ts";
import type { DeletionArgs } from "./cluster-deletion.ts";
import type { DownstreamPlan } from "./cluster-plan.ts";
import type { Inputs } from "./new-machines.ts";

export interface SecondClusterArgs extends Pick<DeletionArgs, "downstream" | "kubeconfig"> {
  /** @default the VMs are not checked */
  proxmox?: Client;
}

/** Returns the hook for the objects without which Cluster API creates no VM: the cluster and its credentials. */
export function secondClusterHook(
  name: string,
  { downstream, kubeconfig, proxmox }: SecondClusterArgs,
): pulumi.ResourceHook {
  const kubeconfigOf = kubeconfigFor(kubeconfig);
  const problemOf = async (step: Step): Promise<string | undefined> => {
    const cluster = (step.newInputs as Inputs | undefined)?.metadata?.namespace;
    const plan = downstream?.clusters.find((each) => each.name === cluster);
    const config = plan && proxmox && (await kubeconfigOf(step));
    const vms = config ? await vmsOf(plan, proxmox) : [];
    if (!config || vms.length === 0) return undefined;
    const view = managementView(LiveCluster.at(config).kubectl);
    const known = await explained(`cannot check the VMs of ${cluster}`, view.list<Inputs>(proxmoxTypes.machine));
    if (known.some(({ metadata }) => vms.includes(metadata?.name ?? ""))) return undefined;
    return (
      `cannot create the downstream cluster ${cluster}: Cluster API does not know its VMs ${vms.join(", ")}, and new ones would get their addresses; ` +
      `to create it again, save its data and delete these VMs in Proxmox VE; to keep them without Cluster API, remove it from ${settingsPlace()}`
    );
  };
  return refusalHook("second-cluster", `${name}-second-cluster`, problemOf, "preflight");
}

/** Returns the names of the VMs that Cluster API has finished. A host that is offline reports no names. */
async function vmsOf({ name: cluster, steps }: DownstreamPlan, proxmox: Client): Promise<string[]> {
  const at = (kind: string, ...path: PropertyKey[]): unknown =>
    valueAt(steps.flat().find((object) => object.kind === kind)?.spec, path);
  const range = at("ProxmoxMachineTemplate", "template", "spec", "vmIDRange") as
    | { start: number; end: number }
    | undefined;
  if (!range) return [];
  const { guests } = await readInventory(clientOf(proxmox, at("ProxmoxCluster", "allowedNodes", 0) as string));
  return guests
    .filter((vm) => vm.vmId >= range.start && vm.vmId <= range.end && downstreamRoleOf(vm) && vm.tags.includes(cluster))
    .map(({ name, vmId }) => name ?? `VM ${vmId}`);
}
