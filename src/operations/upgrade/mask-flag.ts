/**
 * Replaces the flag `node-cidr-mask-size` on running control planes before they boot Talos 1.14, on which the flag
 * makes the controller manager exit. The planned configurations would fix that too late, because they are only applied
 * after the upgrade.
 */

import { talosHas } from "../../config/talos-versions.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { legacyMaskFlag, managerFlags, maskFlagOf } from "../../talos/config/node-masks.ts";
import { listAt, settingAt } from "../../talos/config/patches/stack-patches.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { editedConfiguration } from "../configuration/edited-configuration.ts";
import { applyThroughGate } from "./apply-through-gate.ts";
import type { Survey } from "./survey.ts";

/** Pod range of a configuration without one. */
const defaultPodSubnet = "10.244.0.0/16";

/**
 * Returns the control planes that still have the flag, with their configurations without it. Those that already run the
 * new version come first, because their controller manager is broken.
 */
export async function pendingMaskFlags({ nodes, waves }: Survey, { talosctl }: Tools) {
  if (waves.length === 0) return [];
  const outdated = waves.flat();
  const pending: { node: GateNode; configuration: string; talos: string }[] = [];
  for (const { node, next } of [...nodes.filter((each) => !outdated.includes(each)), ...outdated]) {
    const configuration =
      node.role === "worker" || !talosHas(next.talos, "familyMaskFlags")
        ? undefined
        : withFamilyFlag(await talosctl.machineConfiguration(node));
    if (configuration !== undefined) pending.push({ node, configuration, talos: next.talos });
  }
  return pending;
}

/** Replaces the flag on one control plane node at a time, with health checks and without a reboot. */
export async function replaceMaskFlags(found: Survey, options: OperationOptions, tools: Tools): Promise<void> {
  const pending = await pendingMaskFlags(found, tools);
  const reasonFor = (talos: string) => `replacing the flag ${legacyMaskFlag}, which does not work with Talos ${talos}`;
  await applyThroughGate(
    pending.map((each) => ({ ...each, reason: reasonFor(each.talos) })),
    options,
    tools,
  );
}

/**
 * Returns a configuration in which the flag for the pod range's IP family replaces the legacy flag; undefined if it has
 * no legacy flag. A dual-stack cluster only loses the legacy flag.
 */
function withFamilyFlag(running: string): string | undefined {
  const main = mainDocumentOf(running);
  const size = settingAt(main, [...managerFlags, legacyMaskFlag]);
  if (size === undefined) return undefined;
  const [first = defaultPodSubnet, second] = listAt<string>(main, "cluster.network.podSubnets");
  const path = [...managerFlags, maskFlagOf(first)];
  return editedConfiguration(running, (document) => {
    document.deleteIn([...managerFlags, legacyMaskFlag]);
    if (second === undefined && !document.hasIn(path)) document.setIn(path, size);
  });
}
