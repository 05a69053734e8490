/** Reports the data disks that leave a VM. */

import { needsRealCluster } from "../../../config/command-name.ts";
import { type Finding, finding } from "../../../model/findings.ts";
import type { Observed } from "../../../model/observed.ts";
import { onlineNodes } from "../../../model/offline.ts";
import { observeDiskUse } from "../../../operations/nodes/vms/disk-use.ts";
import { foreignDisks, observeConfig } from "../../../operations/observed/vm-devices.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { unusedVolumes } from "../../../proxmox/vms/attached-disks.ts";
import { entryOf, removedFrom } from "../../plan/guards/storage/removed-disks.ts";
import type { ClusterPlan } from "../../plan/plan.ts";

/**
 * Asks the nodes what is on the disks that this run deletes. Offline nodes are skipped, because their VMs do not
 * change.
 */
export async function observeRemovedDisks(
  api: Pick<ProxmoxApi, "call">,
  { facts }: Pick<ClusterPlan, "facts">,
  deployed: Observed,
): Promise<Finding[]> {
  const found = onlineNodes(facts.nodes).map(async (node): Promise<Finding[]> => {
    const removed = removedFrom(node, deployed);
    if (removed.length === 0) return [];
    const { vmId, live } = deployed.nodes.get(node.name) ?? {};
    const config =
      vmId !== undefined && live && !live.isOffline
        ? await observeConfig(api, { vmId, host: live.host })
        : { isKnown: false as const, reason: "its host does not answer" };
    const interfaces = removed.map((disk) => disk.interface);
    const uses = await observeDiskUse(facts.release.talos, deployed, { node: node.name, interfaces, config });
    return removed.flatMap((disk) => {
      const use = uses.find((each) => each.interface === disk.interface);
      if (!use) return [];
      if (use.objection) return use.objection;
      const contents = !use.contents
        ? ""
        : use.contents.length > 0
          ? `, contains ${use.contents.join(", ")}`
          : ", empty";
      const message = `the disk ${disk.interface} of ${node.name} (${disk.sizeGiB} GiB on ${disk.storage}${contents}) is deleted with its data`;
      return finding.warning(message, { effects: ["data-loss"] });
    });
  });
  return (await Promise.all(found)).flat();
}

/**
 * Warns about removed disks that a VM still has. After a failed update, the state has the planned disks, so the
 * provider never detaches the removed disk. After an interruption, the disk can stay as an unused disk. It only warns,
 * because either looks the same as a disk that the user has added since.
 */
export async function leftDiskWarnings(
  api: Pick<ProxmoxApi, "call">,
  { facts, config }: Pick<ClusterPlan, "facts" | "config">,
  deployed: Observed,
): Promise<string[]> {
  const found = facts.nodes.map(async (node) => {
    const { vmId, live } = deployed.nodes.get(node.name) ?? {};
    const isNamed = config.allowDataLoss.some((entry) => entry.startsWith(`${node.name}/`));
    if (!isNamed || vmId === undefined || !live || live.isOffline) return [];
    const seen = await observeConfig(api, { vmId, host: live.host });
    if (!seen.isKnown) return [];
    const attached = foreignDisks(seen.value, deployed.nodes.get(node.name)?.disks ?? []).filter((disk) =>
      config.allowDataLoss.includes(entryOf(node, disk)),
    );
    const unused = unusedVolumes(seen.value).map(({ key, volume }) => ({ interface: key, volume }));
    return [...attached, ...unused].map(
      (disk) =>
        `${node.name} has the disk ${disk.interface} (${disk.volume}), which an unfinished removal can have left; if it is the removed disk, delete it with \`${needsRealCluster(`qm disk unlink ${vmId} --idlist ${disk.interface} --force`)}\` on ${live.host}; otherwise, remove the node's entries from allowDataLoss`,
    );
  });
  return (await Promise.all(found)).flat();
}
