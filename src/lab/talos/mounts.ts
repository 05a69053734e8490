/**
 * Mounts the volumes that are ready. A failed mount leaves the phase `ready`: it only shows in the log, and in a missing
 * MountStatus. The controller goes through the volumes by their IDs, and starts again at its first error.
 * Source: github.com/siderolabs/talos, v1.11.5 to v1.14.1: internal/app/machined/pkg/controllers/block/mount.go.
 */
import type { Yaml } from "./interface.ts";
import type { Machine } from "./state.ts";
import { hasFailed, provision } from "./user-volumes.ts";

/** Returns the specifications of MountStatus by ID. @param volumes those of VolumeStatus */
export function mountStatuses(machine: Machine, volumes: Record<string, Yaml>): Record<string, object> {
  const ready = Object.keys(volumes).filter((id) => id.startsWith("u-") && volumes[id]?.phase === "ready");
  return Object.fromEntries(
    ready
      .filter((id) => !isBlocked(machine, id))
      .map((id) => [id, { spec: { volumeID: id }, target: `/var/mnt/${id.slice(2)}`, filesystem: "xfs" }]),
  );
}

/** Returns whether the folder of a user volume only shows the system disk. */
export function isUnmounted(machine: Machine, volume: string): boolean {
  const id = `u-${volume}`;
  if (hasFailed(machine, volume) || isBlocked(machine, id)) return true;
  // A volume that has left the configuration keeps its partition.
  const hasPartition = Object.values(machine.partitions ?? {}).some((each) => each.some(({ label }) => label === id));
  return hasPartition && !(id in provision(machine));
}

/** Returns what the controller logs at each attempt. */
export function mountLog(machine: Machine): string | undefined {
  const id = firstFault(machine);
  if (id === undefined) return undefined;
  const error = JSON.stringify(`failed to mount "${id}": ${machine.mountFaults?.[id]}`);
  return `controller failed {"component": "controller-runtime", "controller": "block.MountController", "error": ${error}}`;
}

function isBlocked(machine: Machine, id: string): boolean {
  const first = firstFault(machine);
  return first !== undefined && first <= id;
}

function firstFault(machine: Machine): string | undefined {
  return Object.keys(machine.mountFaults ?? {})
    .sort()
    .find((id) => (provision(machine)[id] as Yaml | undefined)?.phase === "ready");
}
