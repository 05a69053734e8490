/** The volumes that Talos mounts in `/var/mnt`, from `userVolumes`, patches and add-ons. */
import { posix } from "node:path";
import type { ClusterConfig } from "../../config/index.ts";
import type { ClusterFacts, MachineRequirement, NodePlan } from "../../model/facts.ts";
import { onlineNodes } from "../../model/offline.ts";
import { userVolumeDocument } from "./disk-volumes.ts";
import { requiredPatches } from "./patches/patches.ts";
import { listAt, type Plain, settingAt, stackPatches } from "./patches/stack-patches.ts";

interface VolumePlan {
  facts: ClusterFacts;
  config: ClusterConfig;
  addons: readonly { machine: readonly MachineRequirement[] }[];
}

/** Returns the documents of a node's volumes. Later ones patch earlier ones with the same name. */
export function plannedVolumes(plan: VolumePlan, node: NodePlan): Plain[] {
  return volumesIn(volumeSources(plan, node));
}

/** Returns all patches of a node that can define a volume. */
export function volumeSources({ config, addons }: VolumePlan, node: NodePlan): Plain[] {
  return [
    ...(node.settings.userVolumes ?? []).map((volume) => userVolumeDocument(volume, false)),
    ...addons.flatMap(({ machine }) => requiredPatches(machine, node)),
    ...stackPatches(config, node).map(({ content }) => content),
  ] as Plain[];
}

function volumesIn(documents: readonly Plain[]): Plain[] {
  const volumes = documents.filter(({ kind }) => kind === "UserVolumeConfig" || kind === "ExistingVolumeConfig");
  return volumes.filter(({ name }) => volumes.findLast((each) => each.name === name)?.$patch !== "delete");
}

interface Mount {
  folder: string;
  /** False for a directory, a share, or a volume that selects the system disk. */
  isOnDataDisk: boolean;
}

/** Returns the folders that patches mount on a node. The kubelet's `extraMounts` don't count: `hostPath` volumes bypass them. */
export function mountsIn(documents: readonly Plain[]): Mount[] {
  const volumes = [...Map.groupBy(volumesIn(documents), ({ name }) => name)].map(([name, parts]): Mount => {
    const last = (path: string): string => String(parts.map((each) => settingAt(each, path)).findLast(Boolean));
    const isOnSystemDisk = /(?<!!\s*)system_disk/.test(last("provisioning.diskSelector.match"));
    return { folder: `/var/mnt/${name}`, isOnDataDisk: !isOnSystemDisk && last("volumeType") !== "directory" };
  });
  const shares = documents.filter(({ kind }) => kind === "ExternalVolumeConfig");
  const partitions = documents
    .flatMap((each) => listAt(each, "machine.disks"))
    .flatMap((disk) => listAt(disk, "partitions"));
  return [
    ...volumes,
    ...shares.map(({ name }) => ({ folder: `/var/mnt/${name}`, isOnDataDisk: false })),
    ...partitions.map(({ mountpoint }) => ({ folder: posix.resolve("/", String(mountpoint)), isOnDataDisk: true })),
  ];
}

/** Returns the names of the online nodes that have volumes. */
export function nodesWithVolumes(plan: VolumePlan): string[] {
  return onlineNodes(plan.facts.nodes).flatMap((node) => (plannedVolumes(plan, node).length > 0 ? node.name : []));
}

/** Returns the names of a node's volumes that contain a folder of an add-on. */
export function volumesOfAddon(plan: VolumePlan, addon: VolumePlan["addons"][number], node: NodePlan): string[] {
  return kubeletFolders(addon, node)
    .flatMap((folder) => volumeNameOf(folder) ?? [])
    .filter((volume) => plannedVolumes(plan, node).some(({ name }) => name === volume));
}

/** Returns the folders that an add-on mounts into a node's kubelet. */
export function kubeletFolders({ machine }: VolumePlan["addons"][number], node: NodePlan): string[] {
  return requiredPatches(machine, node)
    .flatMap((patch) => listAt(patch, "machine.kubelet.extraMounts"))
    .map(({ source }) => String(source));
}

/** Returns the name of the user volume that would contain a folder; undefined outside `/var/mnt`. */
export function volumeNameOf(folder: string): string | undefined {
  return /^\/var\/mnt\/([^/]+)/.exec(folder)?.[1];
}
