/**
 * Keeps each disk at its position in the Pulumi provider's list `disks`. The provider finds an existing disk by its
 * interface, and detaches one that has left the list. But computed and ignored values stay at their position: a new
 * disk gets the volume that the state has there, and an existing disk gets the speed limits that are stored there.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmUpdate`), disk/disk.go
 * (`GetDiskDeviceObjects`, `Update`, `Read`); github.com/pulumi/pulumi-terraform-bridge, pkg/tfbridge/diff.go
 * (`computeIgnoreChanges`).
 */
import type { VmPlan } from "../../model/facts.ts";
import { speedOptions } from "./manual-settings.ts";
import { disksOf, type VmDisk, type VmValues } from "./vm-volumes.ts";

type Disks = VmPlan["disks"];

/**
 * Keeps the stored disks in their order. A new one takes an empty entry, or goes to the end.
 * @param stored interfaces in the state, with empty text for an empty entry
 */
export function inStoredOrder(disks: Disks, stored: readonly string[] = []): Disks {
  const added = disks.filter((disk) => !stored.includes(disk.interface));
  const kept = stored.flatMap((slot) => (slot ? disks.find((disk) => disk.interface === slot) : added.shift()) ?? []);
  return [...kept, ...added];
}

/** Returns the stored disks that an update detaches. */
export function removedDisks(old: VmValues | undefined, next: VmValues | undefined): VmDisk[] {
  return disksOf(old).filter((disk) => !disksOf(next).some((kept) => kept.interface === disk.interface));
}

/** Returns why a disk would get the volume or the limits of another one. @param refresh command that reads the VM again */
export function shiftProblem(old: VmValues, next: VmValues, refresh: string): string | undefined {
  const stored = (Array.isArray(old.disks) ? old.disks : []) as (VmDisk | null)[];
  const limitsOf = ({ speed }: VmDisk): string => String(Object.keys(speedOptions).map((key) => speed?.[key] || 0));
  for (const [index, { interface: name, pathInDatastore }] of disksOf(next).entries()) {
    const [before, own] = [stored[index], disksOf(old).find((disk) => disk.interface === name)];
    if (!before?.interface || before.interface === name) continue;
    if (!own && !pathInDatastore)
      return `the provider would give the new disk ${name} the volume of ${before.interface}; remove disks in one \`up\`, and add disks in the next`;
    if (own && limitsOf(own) !== limitsOf(before))
      return `the provider would give ${name} the speed limits of ${before.interface}; set the same limits for both in Proxmox VE, and run \`${refresh}\` first`;
  }
  return undefined;
}
