/**
 * Volumes that Talos 1.14 can move out of EPHEMERAL.
 * Source: github.com/siderolabs/talos, v1.14.1: pkg/machinery/config/types/block/volume_config.go (`RuntimeValidate`).
 */
import { documentsOf } from "../../talos/config/configuration-diff.ts";
import type { Machine } from "./state.ts";

/** Returns for each volume with a document whether it is a partition. */
function backingsOf(text: string): [name: string, isPartition: boolean][] {
  return documentsOf(text)
    .filter(({ kind, name }) => kind === "VolumeConfig" && /^(ETCD|CRI|KUBELET|LOG)$/.test(String(name)))
    .map(({ name, provisioning }) => [String(name), Object.keys(provisioning ?? {}).length > 0]);
}

export function partitionsOf(text: string): string[] {
  return backingsOf(text).flatMap(([name, isPartition]) => (isPartition ? name : []));
}

/** Returns why a running machine rejects a configuration. Talos does not notice that a document is missing. */
export function backingError({ active }: Machine, text: string): string | undefined {
  const had = active?.ownPartitions ?? [];
  const [name, isPartition] = backingsOf(text).find(([each, is]) => had.includes(each) !== is) ?? [];
  if (!active || name === undefined) return undefined;
  const [current, requested] = isPartition ? ["directory", "partition"] : ["partition", "directory"];
  return (
    `the backing of the "${name}" system volume cannot be changed after creation (current: ${current}, requested: ${requested}); ` +
    "migrating an existing system volume to or from a dedicated partition is not supported"
  );
}

/** Returns STATE and the user volumes by their IDs, if all disks fit. Only a selector that asks for the system disk gets it. */
export function volumeStatuses(text: string, systemDisk = "sda"): Record<string, object> {
  const on = (disk: string) => ({ phase: "ready", type: "partition", parentLocation: `/dev/${disk}` });
  const volumes = documentsOf(text).flatMap(({ kind, name, provisioning = {} }) => {
    const isOnSystem = /(?<!!)system_disk/.test(JSON.stringify(provisioning));
    return kind === "UserVolumeConfig" ? [[`u-${name}`, on(isOnSystem ? systemDisk : "sdz")]] : [];
  });
  return { STATE: on(systemDisk), ...Object.fromEntries(volumes) };
}

/** Returns the label of the partition in which a machine has a volume. */
export function partitionWith({ active }: Machine, volume: string): string {
  return active?.ownPartitions?.includes(volume) ? volume : "EPHEMERAL";
}
