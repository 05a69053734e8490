/**
 * Installs the planned Talos image on the machines of a new cluster that have booted the Talos already on their disks:
 * control plane nodes before etcd exists, and workers once their API answers. This skips the usual health checks, which
 * would wait for add-ons that can need the new extensions, and there is no workload to drain yet. In a running cluster,
 * `catch-up.ts` does this.
 */
import { RunError } from "@pulumi/pulumi";
import { failuresOf, messageOf } from "../../model/message.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import { writeUnchecked } from "../clients/installer.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { during } from "../clients/progress.ts";
import { waitForBoot } from "../gate/reboot-node.ts";
import { schematicIn, versionsIn } from "../observed/configured-versions.ts";
import { keptDifference } from "../observed/kept-system.ts";
import { type RunningSystem, readRunning } from "../observed/running-system.ts";
import { readKinds, withFirstAlone } from "./machine-kinds.ts";

type ReinstallOptions = Pick<OperationOptions, "log" | "progress" | "machineConfiguration">;

/** Returns whether a new node can have booted an old Talos from its disk. All other nodes have run their installer. */
export function canBeReused({ system, macAddresses, isKept, keepsOtherSystem }: GateNode): boolean {
  const isComparable = system !== undefined && schematicIn(system.installer) !== undefined;
  return keepsOtherSystem === true || (isComparable && macAddresses !== undefined && !isKept);
}

/**
 * Returns how such a node's Talos differs from the planned image. Undefined for a container, which cannot be upgraded.
 */
export async function reusedDifference(
  node: GateNode,
  running: RunningSystem,
  { talosctl }: Pick<Tools, "talosctl">,
): Promise<string | undefined> {
  const disk = node.keepsOtherSystem === undefined ? undefined : node.keepsOtherSystem ? "kept" : "written";
  const difference = await keptDifference(node, { ...running, at: node, disk }, talosctl);
  return difference && !(await talosctl.isContainer(node)) ? difference : undefined;
}

/**
 * Upgrades and reboots those of `nodes` that have booted an old Talos, the first of each hardware kind alone.
 * @returns whether a node has rebooted
 * @throws RunError if a node does not get its system
 */
export async function reinstall(nodes: GateNode[], options: ReinstallOptions, tools: Tools): Promise<boolean> {
  const { talosctl } = tools;
  const compare = async (node: GateNode) => {
    const difference = await reusedDifference(node, await readRunning(node, talosctl), tools);
    return difference && node.system ? [{ node, difference, installer: node.system.installer }] : [];
  };
  const due = (await Promise.all(nodes.filter(canBeReused).map(compare))).flat();
  const kinds = await readKinds(due, talosctl);
  for (const wave of withFirstAlone([due], ({ node }) => kinds.get(node.name))) {
    const failures = await failuresOf(
      wave.map(({ node, difference }) => {
        options.log(`${node.name} ${difference}: \`up\` installs the planned system, and reboots it`);
        return reinstallNode(node, options, tools).catch((error: unknown) => {
          throw new Error(`${node.name} did not get its planned system: ${messageOf(error)}`);
        });
      }),
    );
    if (failures.length > 0) throw new RunError(`${failures.join("; ")}; fix the cause, then run \`up\` again`);
  }
  return due.length > 0;
}

async function reinstallNode(node: GateNode, options: ReinstallOptions, tools: Tools): Promise<void> {
  const { talosctl } = tools;
  // Only the configuration has the digest of an installer that this run has built.
  const { installer } = versionsIn(await options.machineConfiguration(node.name));
  const { bootedAt } = await talosctl.machineStatus(node);
  await during(`installing Talos on ${node.name}`, options.progress, () => writeUnchecked(talosctl, node, installer));
  const missing = await waitForBoot(node, bootedAt, talosctl, options.progress);
  if (missing.length > 0) throw new Error(`${missing.join("; ")}; check its console and its boot order`);
  node.keepsOtherSystem = false;
  const left = await reusedDifference(node, await readRunning(node, talosctl), tools);
  if (left) throw new Error(`it still ${left}; check its console and its boot order`);
}
