/**
 * Keeps new storage add-ons away from Talos user volumes that are not ready. Their data would land on the system disk.
 */

import type { AddonPlan } from "../../../addons/addon.ts";
import { catalogue } from "../../../catalogue/index.ts";
import type { Deployed, NodePlan } from "../../../model/facts.ts";
import { type Finding, finding, refusals } from "../../../model/findings.ts";
import { onlineNodes } from "../../../model/offline.ts";
import { askDeployed } from "../../../operations/nodes/query-nodes.ts";
import { describeVolumeCause, volumeCausesOf } from "../../../operations/observed/platform/volume-causes.ts";
import { documentsOf } from "../../../talos/config/configuration-diff.ts";
import { type Plain, settingAt } from "../../../talos/config/patches/stack-patches.ts";
import { plannedVolumes, volumesOfAddon } from "../../../talos/config/planned-volumes.ts";
import { isInstalled } from "../../plan/guards/addons/installed.ts";
import type { ClusterPlan } from "../../plan/plan.ts";

type Plan = Pick<ClusterPlan, "facts" | "config" | "addons">;

interface VolumeNeed {
  addon: AddonPlan;
  /** Names of user volumes, by node. */
  volumes: Map<string, string[]>;
}

/**
 * Returns the add-ons that this run installs on user volumes. Installed add-ons are left out, because they must remain
 * able to change.
 */
export function volumeNeeds(plan: Plan, deployed: Deployed): VolumeNeed[] {
  return plan.addons.flatMap((addon) => {
    const { runsOn } = catalogue().find(({ name }) => name === addon.name) ?? {};
    const entries = onlineNodes(runsOn?.(plan.facts, addon.values) ?? plan.facts.nodes).map(
      (node) => [node.name, volumesOfAddon(plan, addon, node)] as const,
    );
    const volumes = new Map(entries.filter(([, names]) => names.length > 0));
    return volumes.size === 0 || isInstalled(plan.facts.name, addon, deployed) ? [] : { addon, volumes };
  });
}

/** Refuses a new add-on whose volume has failed, unless the same run can repair it. */
export async function checkUserVolumes(plan: Plan, deployed: Deployed): Promise<Finding[]> {
  if (!deployed.isBootstrapped) return [];
  const findings: Finding[] = [];
  for (const { addon, volumes } of volumeNeeds(plan, deployed)) {
    const nodes = plan.facts.nodes.filter((node) => volumes.has(node.name) && keepsDisks(node, deployed));
    const names = nodes.map(({ name }) => name);
    const answers = await askDeployed(plan.facts.release.talos, deployed, names, async (talosctl, at) => {
      const running = documentsOf(await talosctl.machineConfiguration(at, { timeoutSeconds: 10 }));
      const planned = nodes.flatMap((node) => (node.name === at.name ? plannedVolumes(plan, node) : []));
      const unchanged = volumes.get(at.name)?.filter((name) => placeOf(name, running) === placeOf(name, planned));
      return volumeCausesOf(at, talosctl, unchanged);
    });
    const failed = names.flatMap((name) => answers.get(name) ?? []).filter(({ state }) => state === "failed");
    if (failed.length > 0)
      return refusals(`cannot install add-on ${addon.name}: ${failed.map(describeVolumeCause).join("\n")}`);
    const open = names.filter((name) => answers.get(name)?.length !== 0);
    if (open.length > 0)
      findings.push(
        finding.unknown(
          `add-on ${addon.name} waits for the user volumes of ${open.join(", ")}, which are not known to be ready`,
        ),
      );
  }
  return findings;
}

/**
 * Returns whether this run leaves a node's disks unchanged. PCI and USB passthrough counts as a change, because those
 * devices can be disks.
 */
function keepsDisks({ name, vm, settings }: NodePlan, { nodes }: Deployed): boolean {
  const before = nodes.get(name);
  if (before?.address === undefined || settings.pciDevices || settings.usbDevices) return false;
  return (vm?.disks ?? []).every((disk) =>
    before.disks?.some((old) => old.interface === disk.interface && old.sizeGiB === disk.sizeGiB),
  );
}

/** Returns the settings by which Talos finds a disk for a volume. */
function placeOf(volume: string, documents: Plain[]): string {
  const own = documents.filter(({ name }) => name === volume);
  return ["provisioning.diskSelector.match", "provisioning.minSize", "discovery.volumeSelector.match", "volumeType"]
    .map((path) => own.map((each) => settingAt(each, path)).findLast(Boolean))
    .join();
}
