/** Refuses plans that would shrink, move or remove disks of deployed machines. Pure functions. */

import { cli, correctionHint, settingsPlace } from "../../../../config/command-name.ts";
import { type ClusterConfig, type Problem, problemIf } from "../../../../config/index.ts";
import { forAllNodes } from "../../../../config/problems.ts";
import type { Deployed, NodePlan } from "../../../../model/facts.ts";
import { addAgainHint } from "../../../../model/removal-hints.ts";
import { at } from "../../../../proxmox/vms/disk-ownership.ts";
import { keptDisks } from "../../../../proxmox/vms/kept-disks.ts";
import { devicesOf } from "../../../../talos/nodes/node-devices.ts";
import { diskNumber, settingsPath } from "../../../../talos/nodes/node-settings.ts";
import { lacksConsent, removedDiskProblems } from "./removed-disks.ts";

/**
 * Returns disk changes that Pulumi's Proxmox VE provider rejects, or that require the VM to be off. Paths are relative
 * to `orrery:cluster`.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go
 * (`vmUpdateDiskLocationAndSize`).
 */
export function fixedDiskProblems(deployed: Deployed, config: ClusterConfig, planned: NodePlan[]): Problem[] {
  const before = deployed.nodes;
  // Skip nodes that lose a disk without an entry in `allowDataLoss`: after an entry is deleted from `dataDisksGiB`, the
  // later disks only seem to change.
  const nodes = planned
    .filter((node) => !node.vm?.isImported && !lacksConsent(node, deployed, config))
    .map(({ vm, ...node }) => ({ ...node, vm: vm && { ...vm, disks: keptDisks(vm.disks, before.get(node.name)) } }));
  const problems = forAllNodes(nodes, (node) =>
    (node.vm?.disks ?? []).flatMap((disk): Problem | [] => {
      const index = diskNumber(disk);
      const present = before.get(node.name)?.disks?.find((other) => other.interface === disk.interface);
      const unproven = at(before.get(node.name)?.unprovenDisks, disk);
      if (!present || (unproven?.storage === disk.storage && unproven.sizeGiB === disk.sizeGiB)) return [];
      if (disk.sizeGiB < present.sizeGiB) {
        const key = index === 0 ? "diskGiB" : "dataDisksGiB";
        return {
          path: settingsPath(config, node, key),
          value: disk.sizeGiB,
          message: `cannot shrink the disk ${disk.interface} of ${node.name}, which has ${present.sizeGiB} GiB`,
          allowed: `${present.sizeGiB} or more`,
          hint: smallerDisksHint(config, node),
        };
      }
      if (disk.storage === present.storage) return [];
      const own = node.settings.dataDisksGiB?.[index - 1];
      return {
        path:
          typeof own === "object"
            ? `${settingsPath(config, node, "dataDisksGiB")}[${index - 1}].storage`
            : settingsPath(config, node, "storage"),
        value: disk.storage,
        message: `cannot move the disk ${disk.interface} of ${node.name} to another storage while the VM runs`,
        allowed: present.storage,
        hint: moveHint(before, config, nodes),
      };
    }),
  );
  return [...problems, ...removedDiskProblems(deployed, config, planned)];
}

/** Names each disk that `up` leaves as it is, because the user has moved or enlarged it in Proxmox VE. */
export function keptDiskWarnings(deployed: Deployed, planned: readonly NodePlan[]): string[] {
  return planned.flatMap(({ name, vm }) => {
    if (!vm || vm.isImported) return [];
    return keptDisks(vm.disks, deployed.nodes.get(name)).flatMap(({ interface: key, sizeGiB, storage }, index) => {
      const disk = vm.disks[index];
      if (disk?.sizeGiB === sizeGiB && disk.storage === storage) return [];
      return `the disk ${key} of ${name} was changed in Proxmox VE, and keeps its ${sizeGiB} GiB on ${storage}; ${settingsPlace()} has ${disk?.sizeGiB} GiB on ${disk?.storage}, which a new VM would get`;
    });
  });
}

/**
 * Returns how to get smaller disks. A node with passthrough devices must be removed and added again, because a node in
 * a new pool couldn't get those devices while the old node has them.
 */
function smallerDisksHint(config: ClusterConfig, node: NodePlan): string {
  if (devicesOf(config, node).length > 0) return addAgainHint(node.role);
  return "for smaller disks, add a pool with them, deploy it, then remove this one";
}

/**
 * Returns how to move disks to another storage. It names the disks of all nodes, because each setting is only reported
 * once. The EFI disk, TPM state and cloud-init drive follow the system disk.
 */
function moveHint(before: Deployed["nodes"], config: ClusterConfig, nodes: NodePlan[]): string {
  const moved = nodes.flatMap(({ name, vm }) => {
    const disks = (vm?.disks ?? []).filter((disk) =>
      before.get(name)?.disks?.some((old) => old.interface === disk.interface && old.storage !== disk.storage),
    );
    const text = `${disks.map((disk) => disk.interface).join(" and ")} of ${name}`;
    return disks.length > 0 ? [{ text, hasSystemDisk: disks[0] === vm?.disks[0] }] : [];
  });
  const tpm = config.machine.diskEncryption === "tpm" ? ", TPM state" : "";
  const restart = moved.some(({ hasSystemDisk }) => hasSystemDisk)
    ? `, which drains and restarts each VM to move its EFI disk${tpm} and cloud-init drive`
    : "";
  return `move ${moved.map(({ text }) => text).join(", ")} in Proxmox VE (Hardware > Disk Action > Move Storage), run ${cli("pulumi")} refresh, then run \`up\`${restart}`;
}

/**
 * Refuses a VM whose state has a pod's volume in place of one of the node's own disks. Pulumi's provider would attach
 * that volume to the VM as its disk, while the pod uses it.
 */
export function takenDiskProblems(
  stack: string,
  { nodes }: Deployed,
  config: ClusterConfig,
  planned: NodePlan[],
): Problem[] {
  return planned.flatMap((node) => {
    const taken = nodes.get(node.name)?.takenDisk;
    return problemIf(taken, {
      path: settingsPath(config, node, "dataDisksGiB"),
      message: `the disk ${taken} of ${node.name} does not exist, and the state has the volume of a pod in its place`,
      hint: correctionHint(stack),
    });
  });
}
