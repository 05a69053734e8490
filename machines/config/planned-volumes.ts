/** The volumes that Talos mounts in `/var/mnt`, from `userVolumes`, patches and add-ons. */
import type { ClusterConfig } from "../../config/index.ts";
import type { ClusterFacts, MachineRequirement, NodePlan } from "../../model/facts.ts";
import { onlineNodes } from "../../model/offline.ts";
import { userVolumeDocument } from "./disk-volumes.ts";
import { requiredPatches } from "./patches/patches.ts";
import { listAt, type Plain, stackPatches } from "./patches/stack-patches.ts";

interface VolumePlan {
  facts: ClusterFacts;
  config: ClusterConfig;
  addons: readonly { machine: readonly MachineRequirement[] }[];
}

/** Returns the documents of a node's volumes. Later ones patch earlier ones with the same name. */
export function plannedVolumes({ config, addons }: VolumePlan, node: NodePlan): Plain[] {
  const documents = [
    ...(node.settings.userVolumes ?? []).map((volume) => userVolumeDocument(volume, false)),
    ...addons.flatMap(({ machine }) => requiredPatches(machine, node)),
    ...stackPatches(config, node).map(({ content }) => content),
  ] as Plain[];
  const volumes = documents.filter(({ kind }) => kind === "UserVolumeConfig" || kind === "ExistingVolumeConfig");
  return volumes.filter(({ name }) => volumes.findLast((each) => each.name === name)?.$patch !== "delete");
}

/** Returns the names of the online nodes that have volumes. */
export function nodesWithVolumes(plan: VolumePlan): string[] {
  return onlineNodes(plan.facts.nodes).flatMap((node) => (plannedVolumes(plan, node).length > 0 ? node.name : []));
}

/** Returns the names of a node's volumes that contain a folder of an add-on. */
export function volumesOfAddon(plan: VolumePlan, { machine }: VolumePlan["addons"][number], node: NodePlan): string[] {
  return requiredPatches(machine, node)
    .flatMap((patch) => listAt(patch, "machine.kubelet.extraMounts"))
    .flatMap(({ source }) => /^\/var\/mnt\/([^/]+)/.exec(String(source))?.[1] ?? [])
    .filter((volume) => plannedVolumes(plan, node).some(({ name }) => name === volume));
}
