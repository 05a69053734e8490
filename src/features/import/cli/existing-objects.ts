/** Decides how each planned resource gets into the state of an import. Pure functions. */

import type { DeploymentResource } from "../../../cli/state/format.ts";
import { asCreated, asCreatedRelease } from "../../../cli/state/private-fields.ts";
import { withoutLostDisks } from "../../../cli/state-repair/vm-disks.ts";
import { settingsIn } from "../../../model/api-settings.ts";
import type { NodePlan } from "../../../model/facts.ts";
import { differenceOf, identityOf } from "../../../model/lost-objects.ts";
import { isOfFamily, types } from "../../../model/resource-types.ts";
import { isPartOf, nameOf, resourceOf } from "../../../model/urn.ts";
import type { ListedGuest } from "./existing-vms.ts";

/** Resources that the provider finds by their inputs, whatever their ID is. */
const options: Record<string, string> = {
  [types.clusterFirewall]: "cluster-firewall",
  [types.firewallOptions]: "options",
};

export interface ImportContext {
  nodes: readonly NodePlan[];
  /** Helm releases in the cluster; undefined if Kubernetes does not answer. */
  releases?: ReadonlySet<string>;
  guests: readonly ListedGuest[];
}

/** Returns whether the creation of a resource changes nothing that runs. */
export function isOnlyRecorded({ urn, type, custom, inputs }: DeploymentResource): boolean {
  if (!custom || isOfFamily(type, "pulumi")) return true;
  if (settingsIn(inputs)) return false;
  // A site can have its own resources of these types.
  return (
    isPartOf(urn, types.talosImage, types.schematic) ||
    isPartOf(urn, types.talosCluster, types.kubeconfig) ||
    [types.talosCluster, types.deletionGuard].some((component) => isPartOf(urn, component, types.localCommand))
  );
}

/** Returns the resource with which a refresh finds the object of a planned one; undefined if `up` must create it. */
export function candidateOf(planned: DeploymentResource, all: DeploymentResource[], found: ImportContext) {
  const { type, inputs = {} } = planned;
  const { vm } = nodeOf(planned, found) ?? {};
  // Without outputs, the provider reads all hardware, and not only the planned one.
  if (type === types.vm && vm?.isImported) return { ...planned, id: `${vm.host}/${vm.vmId}`, inputs: {} };
  const template = type === types.vm && found.guests.find((guest) => guest.name === inputs.name && !vm);
  const id = template ? String(template.vmid) : (options[type] ?? identityOf(planned, all));
  if (id === undefined) return undefined;
  if (type === types.helmRelease) return (found.releases?.has(id) ?? true) ? asCreatedRelease(planned, id) : undefined;
  // The provider adopts an existing Kubernetes object when it creates it. Events do not contain secrets.
  if (JSON.stringify(inputs).includes("[secret]") || (isOfFamily(type, "kubernetes") && !found.releases))
    return undefined;
  return asCreated(planned, id);
}

/**
 * Returns why an object that was found does not belong to the stack; undefined if it does. A VM is identified by its MAC
 * address, because its description and tags change with the stack file.
 */
export function foreignReason(planned: DeploymentResource, read: DeploymentResource, found: ImportContext) {
  const node = planned.type === types.vm ? nodeOf(planned, found) : undefined;
  const [device] = (read.outputs?.networkDevices ?? []) as { macAddress?: string }[];
  const actual = device?.macAddress?.toLowerCase();
  // A mapping of ours can lack the comment.
  const isMapping = planned.type === types.pciMapping || planned.type === types.usbMapping;
  const expected = isMapping ? { ...planned, inputs: { ...planned.inputs, comment: read.outputs?.comment } } : planned;
  const reason = node
    ? actual !== node.macAddress && `its MAC address is ${actual}, not ${node.macAddress}`
    : planned.type !== types.vm && differenceOf(expected, read.outputs);
  return reason ? `${resourceOf(planned.urn)} exists as ${read.id}, but was not imported: ${reason}` : undefined;
}

/** Removes the volumes of pods, which the provider has read as disks of a VM. They move to other VMs. */
export function withoutPodVolumes(read: DeploymentResource, found: ImportContext): DeploymentResource {
  return withoutLostDisks(read, nodeOf(read, found)?.vm?.isImported === true);
}

/** Returns whether a refresh has returned a firewall setting that does not exist. */
export function isAbsent({ type, outputs }: DeploymentResource, vm?: DeploymentResource): boolean {
  if (type !== types.firewallRules && type !== types.firewallOptions) return false;
  if (outputs?.vmId !== undefined && !vm) return true;
  return type === types.firewallRules && (outputs?.rules as unknown[] | undefined)?.length === 0;
}

/**
 * Returns the resources that only do work: they apply the SDN or build an image. It counts as done if all its results
 * exist. Otherwise, the next `up` does it again. Resources for the REST API compare themselves with Proxmox VE in every run.
 */
export function finishedWork(planned: DeploymentResource[], missing: DeploymentResource[]): DeploymentResource[] {
  return planned.flatMap((each) => {
    if (settingsIn(each.inputs)) return asCreated(each, "imported");
    const isBuild = isPartOf(each.urn, types.talosImage, types.localCommand);
    if (!isBuild && each.type !== types.sdnApplier) return [];
    const isResult = ({ type, parent }: DeploymentResource) =>
      isBuild ? parent === each.parent : isOfFamily(type, "sdn");
    return missing.some(isResult) ? [] : asCreated(each, "imported");
  });
}

export function isVm({ type }: DeploymentResource): boolean {
  return type === types.vm;
}

function nodeOf({ urn }: DeploymentResource, { nodes }: ImportContext): NodePlan | undefined {
  return isPartOf(urn, types.talosCluster) ? nodes.find(({ name }) => name === nameOf(urn)) : undefined;
}
