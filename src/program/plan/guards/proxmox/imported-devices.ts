/**
 * Checks for devices of imported VMs that differ from the stack file, or that Pulumi's Proxmox VE provider cannot keep.
 * Pure functions.
 */
import { cli, correctionHint, settingsPlace } from "../../../../config/command-name.ts";
import { type ClusterConfig, type Problem, problemIf } from "../../../../config/index.ts";
import { forAllNodes } from "../../../../config/problems.ts";
import type { Deployed, DeployedNode, NodePlan } from "../../../../model/facts.ts";
import { settingsLayers, settingsPath } from "../../../../talos/nodes/node-settings.ts";

/** Reports missing disks, gaps in the NIC numbers, and wrong disk sizes. Paths are relative to `orrery:cluster`. */
export function importedDeviceProblems(
  stack: string,
  { nodes }: Deployed,
  config: ClusterConfig,
  planned: NodePlan[],
): Problem[] {
  return forAllNodes(planned, (node) => {
    const before = node.vm?.isImported ? nodes.get(node.name) : undefined;
    return before ? [...gapProblems(stack, before, config, node), ...sizeProblems(before, config, node)] : [];
  });
}

function gapProblems(stack: string, { gaps = [] }: DeployedNode, config: ClusterConfig, node: NodePlan): Problem[] {
  return [
    ...problemIf(gaps.includes("disks"), {
      path: settingsPath(config, node, "dataDisksGiB"),
      message: `${node.name} has lost a disk, and the provider cannot change the VM while its state has an entry for it`,
      hint: `remove its size from ${settingsPlace()}, then ${correctionHint(stack)}`,
    }),
    ...problemIf(gaps.includes("networkDevices"), {
      path: settingsLayers(config, node).at(-1)?.path ?? "overrides",
      message: `the network devices of ${node.name} have a gap in their numbers, which the provider would fill with a new one`,
      hint: `number them without a gap in Proxmox VE, then run ${cli("pulumi")} refresh`,
    }),
  ];
}

/**
 * Refuses disk sizes that an imported VM doesn't have. Its sizes in the stack file only describe the disks, for the
 * volume checks. The provider doesn't read disks that were added after the import, so those aren't compared.
 */
function sizeProblems({ disks = [] }: DeployedNode, config: ClusterConfig, node: NodePlan): Problem[] {
  const sizes = disks.map(({ sizeGiB }) => sizeGiB);
  const described = node.vm?.disks.slice(0, sizes.length) ?? [];
  const index = described.findIndex(({ sizeGiB }) => !sizes.includes(sizeGiB));
  return problemIf(index >= 0, {
    path: settingsPath(config, node, index === 0 ? "diskGiB" : "dataDisksGiB"),
    value: described[index]?.sizeGiB,
    message: `is not the size of a disk of ${node.name}, and an imported VM keeps its disks (${sizes.join(", ")} GiB)`,
    hint: `change the disk in Proxmox VE, run ${cli("pulumi")} refresh, then change this setting`,
  });
}
