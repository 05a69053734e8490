/**
 * Observes which disk has each user volume of a node. A volume stays on its disk when its selector changes.
 * Source: github.com/siderolabs/talos, v1.13.9: pkg/machinery/resources/block/volume_status.go,
 * internal/app/machined/pkg/controllers/block (internal/volumes/locate.go, user_disk_config.go).
 */
import { posix } from "node:path";
import { documentsOf } from "../../machines/config/configuration-diff.ts";
import { listAt } from "../../machines/config/stack-patches.ts";
import { type NodeAddress, objectsIn, type Talosctl } from "../clients/talosctl.ts";

/** Disks by the folder in which they are mounted. */
export type Mounts = Record<string, "system" | "data">;

interface VolumeStatus {
  metadata: { id: string };
  spec: {
    phase?: string;
    errorMessage?: string;
    location?: string;
    parentLocation?: string;
    mountSpec?: { targetPath?: string };
  };
}

/**
 * Returns the folders of user volumes with a key that depends on a random value in STATE. Another key proves nothing,
 * because Talos only adds it to the volume at the next boot. Source: internal/pkg/encryption (`syncKeys`, keys/salted.go).
 */
export function lockedFolders(configuration: string): string[] {
  return documentsOf(configuration).flatMap(({ kind, name, encryption }) =>
    kind === "UserVolumeConfig" && listAt(encryption, "keys").some((key) => key.lockToState) ? `/var/mnt/${name}` : [],
  );
}

/** @throws Error if the node does not answer */
export async function readMounts(node: NodeAddress, talosctl: Pick<Talosctl, "call">): Promise<Mounts> {
  const volumes = await readStatuses(node, talosctl);
  const system = volumes.find(({ metadata }) => metadata.id === "STATE")?.spec.parentLocation;
  if (!system) throw new Error(`${node.name} reports no system disk`);
  const mounts: Mounts = {};
  for (const { metadata, spec } of volumes) {
    const name = nameOf(metadata.id);
    // The volumes of `machine.disks` are named after their device.
    const target = metadata.id.startsWith("/dev/") && spec.mountSpec?.targetPath;
    const folder = name ? `/var/mnt/${name}` : target && posix.resolve("/var", target);
    const disk = spec.parentLocation ?? spec.location ?? system;
    if (folder && spec.phase === "ready") mounts[folder] = disk === system ? "system" : "data";
  }
  return mounts;
}

export interface UserVolume {
  name: string;
  /** `ready`, `failed`, `missing`, `waiting`, ... */
  phase: string;
  /** In the words of Talos. @default none */
  error?: string;
}

/** @throws Error if the node does not answer */
export async function readUserVolumes(node: NodeAddress, talosctl: Pick<Talosctl, "call">): Promise<UserVolume[]> {
  return (await readStatuses(node, talosctl)).flatMap(({ metadata, spec }) => {
    const name = nameOf(metadata.id);
    return name ? { name, phase: spec.phase ?? "waiting", error: spec.errorMessage } : [];
  });
}

/**
 * Returns Talos' errors by the ID of the volume, except for user volumes, which count for the node's health.
 * @throws Error if the node does not answer
 */
export async function readOtherFailures(
  node: NodeAddress,
  talosctl: Pick<Talosctl, "call">,
): Promise<Map<string, string>> {
  const failed = (await readStatuses(node, talosctl)).filter(
    ({ metadata, spec }) => spec.phase === "failed" && !nameOf(metadata.id),
  );
  return new Map(failed.map(({ metadata, spec }) => [metadata.id, spec.errorMessage || "no reason given"]));
}

async function readStatuses(node: NodeAddress, talosctl: Pick<Talosctl, "call">): Promise<VolumeStatus[]> {
  return objectsIn((await talosctl.call(node, ["get", "volumestatus", "-o", "json"], { timeoutSeconds: 10 })).stdout);
}

/** User volumes and existing volumes have a prefix. */
function nameOf(id: string): string | undefined {
  return /^[ue]-(.+)/.exec(id)?.[1];
}
