/**
 * Disks in the state of a VM. A refresh only reads those, and leaves an empty entry for each that does not exist. With
 * such an entry, the provider fails after it has changed the VM.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/disk/disk.go (`Read`) and
 * proxmoxtf/resource/vm/vm.go (`vmPlanDiskLocationAndSizeChanges`).
 */
import { hasEmptyEntry } from "../../machines/proxmox/vm-changes.ts";
import type { Bag, DeploymentResource } from "./identities.ts";

/** Returns a VM without the disks for which `isKept` is false. */
export function withDisks(vm: DeploymentResource, isKept: (disk: Bag) => boolean): DeploymentResource {
  // The bridge describes the types of a state by position, and does without that description.
  const filtered = ({ disks, __pulumi_raw_state_delta: _types, ...others }: Bag = {}): Bag => ({
    ...others,
    ...(Array.isArray(disks) ? { disks: disks.filter((disk) => isKept(disk ?? {})) } : {}),
  });
  return { ...vm, inputs: filtered(vm.inputs), outputs: filtered(vm.outputs) };
}

/**
 * Returns a resource without empty entries for disks; the same object if it has none that can be removed. An entry before
 * another disk stays, because the new disk would get the volume at its position. Imported VMs get no new disks.
 */
export function withoutLostDisks(resource: DeploymentResource): DeploymentResource {
  const { type, ignoreChanges, outputs: { disks } = {} } = resource;
  if (!type.startsWith("proxmoxve:") || !hasEmptyEntry(disks, "interface")) return resource;
  const exists = (disks as (Bag | null)[]).map((disk) => Boolean(disk?.interface));
  const isImported = Array.isArray(ignoreChanges) && ignoreChanges.includes("disks");
  if (!isImported && exists.indexOf(false) < exists.lastIndexOf(true)) return resource;
  return withDisks(resource, (disk) => Boolean(disk.interface));
}
