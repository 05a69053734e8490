/**
 * Removes machines from a paused cluster without their controllers, so no VM, node or member of etcd is touched.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: pkg/kubernetes/ipam/ipam.go (names of claims).
 */
import type { MachineObject } from "../../../operations/clients/custom-objects.ts";
import { resourceTypes } from "../../../operations/clients/custom-objects.ts";
import { failedWith } from "../../../operations/clients/errors.ts";
import { fieldManager, type Kubectl, listObjects } from "../../../operations/clients/kubectl.ts";
import type { NamespacedObject } from "../../../operations/clients/objects.ts";
import { proxmoxTypes } from "./vm-match.ts";

/** Returns the name of the claim and of the address of a VM. */
export function claimName(vm: string): string {
  return `${vm}-net0-00-inet`;
}

/** Removes all objects of other machines than `kept`, including those that an interrupted run has left. */
export async function forgetOthers(kubectl: Kubectl, cluster: string, kept: readonly MachineObject[]): Promise<void> {
  const vms = kept.map(({ spec }) => spec.infrastructureRef?.name);
  const hasVm = (name: string): boolean => vms.some((vm) => name.startsWith(`${vm}-net`));
  // The object with the VM ID is first.
  const isKept: Record<string, (name: string) => boolean> = {
    [proxmoxTypes.machine]: (name) => vms.includes(name),
    "ipaddressclaims.ipam.cluster.x-k8s.io": hasVm,
    "ipaddresses.ipam.cluster.x-k8s.io": hasVm,
    "talosconfigs.bootstrap.cluster.x-k8s.io": (name) =>
      kept.some(({ spec }) => spec.bootstrap?.configRef?.name === name),
    [resourceTypes.machine]: (name) => kept.some(({ metadata }) => metadata.name === name),
  };
  for (const [type, keeps] of Object.entries(isKept)) {
    for (const { metadata } of await listObjects<NamespacedObject>(kubectl, type, "--namespace", cluster)) {
      if (keeps(metadata.name)) continue;
      const place = [type, metadata.name, "--namespace", cluster];
      // Even in a pause, Cluster API adds its finalizer again to an object that is not being deleted.
      await kubectl("delete", ...place, "--wait=false", "--ignore-not-found");
      await kubectl(
        "patch",
        ...place,
        "--type",
        "merge",
        "--patch",
        '{"metadata":{"finalizers":null}}',
        fieldManager,
      ).catch((error: unknown) => {
        if (!failedWith(error, "missing-object")) throw error;
      });
    }
  }
}
