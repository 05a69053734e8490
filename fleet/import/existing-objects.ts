/** Decides how each planned resource gets into the state of an import. Pure functions. */
import { settingsIn } from "../../facts/api-settings.ts";
import type { NodePlan } from "../../facts/facts.ts";
import { nameOf, resourceOf } from "../progress/urn.ts";
import { asCreated, type DeploymentResource, identityOf } from "../resume/identities.ts";
import { differenceOf } from "../resume/ownership.ts";
import { asSecret } from "../resume/state-secrets.ts";
import { withoutLostDisks } from "../resume/vm-disks.ts";
import type { ListedGuest } from "./existing-vms.ts";

const vmType = "proxmoxve:index/vmLegacy:VmLegacy";
export const releaseType = "kubernetes:helm.sh/v3:Release";

/** Resources that the provider finds by their inputs, whatever their ID is. */
const options: Record<string, string> = {
  "proxmoxve:cluster/firewallLegacy:FirewallLegacy": "cluster-firewall",
  "proxmoxve:firewall/optionsLegacy:OptionsLegacy": "options",
};

export interface Surroundings {
  nodes: readonly NodePlan[];
  /** Helm releases in the cluster; undefined if Kubernetes does not answer. */
  releases?: ReadonlySet<string>;
  guests: readonly ListedGuest[];
}

/** Returns whether the creation of a resource changes nothing that runs. */
export function isOnlyRecorded({ urn, type, custom }: DeploymentResource): boolean {
  if (!custom || type.startsWith("pulumi:")) return true;
  // A site can have its own resources of these types.
  const own =
    /::orrery:index:(TalosImage\$.*:Schematic|TalosCluster\$.*:(Kubeconfig|Command)|DeletionGuard\$.*:Command)::/;
  return own.test(urn);
}

/** Returns the resource with which a refresh finds the object of a planned one; undefined if `up` must create it. */
export function candidateOf(planned: DeploymentResource, all: DeploymentResource[], found: Surroundings) {
  const { type, inputs = {} } = planned;
  const { vm } = nodeOf(planned, found) ?? {};
  // Without outputs, the provider reads all hardware, and not only the planned one.
  if (type === vmType && vm?.isImported) return { ...planned, id: `${vm.host}/${vm.vmId}`, inputs: {} };
  const template = type === vmType && found.guests.find((guest) => guest.name === inputs.name && !vm);
  const id = template ? String(template.vmid) : (options[type] ?? identityOf(planned, all));
  if (id === undefined) return undefined;
  if (type === releaseType) return (found.releases?.has(id) ?? true) ? releaseOf(planned, id) : undefined;
  // The provider adopts an existing Kubernetes object when it creates it. Events do not contain secrets.
  if (JSON.stringify(inputs).includes("[secret]") || (type.startsWith("kubernetes:") && !found.releases))
    return undefined;
  return asCreated(planned, id);
}

/**
 * The provider stores the values that it reads from a release as secrets only if those of its inputs are.
 * Source: github.com/pulumi/pulumi-kubernetes, provider/pkg/provider/helm_release.go (`Read`, `checkpointRelease`).
 */
function releaseOf(planned: DeploymentResource, id: string): DeploymentResource {
  const inputs = { ...planned.inputs, values: asSecret({}) };
  const outputs = { ...inputs, __inputs: asSecret(inputs) };
  return { ...planned, id, inputs, outputs };
}

/**
 * Returns why an object that was found does not belong to the stack; undefined if it does. A VM is identified by its MAC
 * address, because its description and tags change with the stack file.
 */
export function foreignReason(planned: DeploymentResource, read: DeploymentResource, found: Surroundings) {
  const node = planned.type === vmType ? nodeOf(planned, found) : undefined;
  const [device] = (read.outputs?.networkDevices ?? []) as { macAddress?: string }[];
  const actual = device?.macAddress?.toLowerCase();
  // Mappings of earlier releases have no comment.
  const isMapping = planned.type.startsWith("proxmoxve:hardware/mapping/");
  const expected = isMapping ? { ...planned, inputs: { ...planned.inputs, comment: read.outputs?.comment } } : planned;
  const reason = node
    ? actual !== node.macAddress && `its MAC address is ${actual}, not ${node.macAddress}`
    : planned.type !== vmType && differenceOf(expected, read);
  return reason ? `${resourceOf(planned.urn)} exists as ${read.id}, but was not imported: ${reason}` : undefined;
}

/** Removes the volumes of pods, which the provider has read as disks of a VM. They move to other VMs. */
export function withoutPodVolumes(read: DeploymentResource, found: Surroundings): DeploymentResource {
  return withoutLostDisks(read, nodeOf(read, found)?.vm?.isImported === true);
}

/** Returns whether a refresh has returned a firewall setting that does not exist. */
export function isAbsent({ type, outputs }: DeploymentResource, vm?: DeploymentResource): boolean {
  if (!/^proxmoxve:firewall\/(rules|options)/.test(type)) return false;
  if (outputs?.vmId !== undefined && !vm) return true;
  return type.endsWith(":RulesLegacy") && (outputs?.rules as unknown[] | undefined)?.length === 0;
}

/**
 * Returns the resources that only do work: they apply the SDN or build an image. It counts as done if all its results
 * exist. Otherwise, the next `up` does it again. Resources for the REST API compare themselves with Proxmox VE in every run.
 */
export function finishedWork(planned: DeploymentResource[], missing: DeploymentResource[]): DeploymentResource[] {
  return planned.flatMap((each) => {
    if (settingsIn(each.inputs)) return asCreated(each, "imported");
    const isBuild = each.urn.includes("::orrery:index:TalosImage$command:local:Command::");
    if (!isBuild && !each.type.endsWith(":Applier")) return [];
    const isResult = ({ type, parent }: DeploymentResource) =>
      isBuild ? parent === each.parent : type.startsWith("proxmoxve:sdn/");
    return missing.some(isResult) ? [] : asCreated(each, "imported");
  });
}

export function isVm({ type }: DeploymentResource): boolean {
  return type === vmType;
}

function nodeOf({ urn }: DeploymentResource, { nodes }: Surroundings): NodePlan | undefined {
  return urn.includes("::orrery:index:TalosCluster$") ? nodes.find(({ name }) => name === nameOf(urn)) : undefined;
}
