/** Decides where the stack file has a setting of a running node. Pure functions. */
import { type PatchedCluster, patchProblems } from "../../../talos/config/patches/patch-problems.ts";
import { listAt } from "../../../talos/config/patches/stack-patches.ts";
import { isLinkSetting } from "../operations/link-settings.ts";
import { isOfOneNode, nameOf, patchesOf, type Setting } from "../operations/other-settings.ts";
import type { FoundNode } from "./found-nodes.ts";

/** Settings that Orrery derives from keys of the stack file, for nodes that are not in `kept`. */
const managed = new RegExp(
  `^(${[
    "machine\\.(install\\.(disk|diskSelector|extraKernelArgs)|network\\.hostname|features\\.kubePrism(?!\\.port)|kubelet\\.nodeIP)",
    "machine\\.features$|cluster\\.(clusterName|controlPlane|etcd\\.(advertisedSubnets|subnet)|allowSchedulingOn\\w+)",
    "(Hostname|Resolver|TimeSync)Config",
  ].join("|")})(\\.|$)`,
);

export type Place = "kept" | "node" | "shared";

/**
 * Returns where a setting belongs: in the node's entry of `kept`, in its own patches, or in any patches. Links are never shared,
 * because Orrery configures those of new nodes.
 */
export function placeOf(setting: Setting, node: FoundNode, hasOwnLinks: boolean): Place {
  if (isLinkSetting(nameOf(setting))) return hasOwnLinks ? "node" : "kept";
  const list = node.role === "worker" ? "machine.workerPatches" : "machine.controlPlanePatches";
  // The node already runs with a setting that Orrery would refuse in a patch.
  const isRefused = patchProblems(list, patchesOf([setting]), clusterOf(node)).length > 0;
  if (isManaged(setting) || isRefused) return "kept";
  return isOfOneNode(setting) ? "node" : "shared";
}

/** Returns whether a node outside `kept` gets Orrery's value for a setting. */
export function isManaged(setting: Setting): boolean {
  return managed.test(nameOf(setting)) || isLinkSetting(nameOf(setting));
}

export function clusterOf({ talos, main }: FoundNode): PatchedCluster {
  const isIpv4Only = listAt<string>(main, "cluster.network.podSubnets").every((cidr) => !cidr.includes(":"));
  return { talos, hasOtherCni: true, isIpv4Only };
}
