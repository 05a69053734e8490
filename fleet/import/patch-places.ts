/** Decides where the stack file has a setting of a running node. Pure functions. */
import { patchProblems } from "../../machines/config/patch-problems.ts";
import { isLinkSetting } from "../../operations/import/link-settings.ts";
import { nameOf, patchesOf, type Setting } from "../../operations/import/other-settings.ts";
import type { FoundNode } from "./describe-network.ts";

/** Settings that Orrery derives from keys of the stack file, for nodes that are not in `kept`. */
const managed = new RegExp(
  `^(${[
    "machine\\.(install\\.(disk|diskSelector|extraKernelArgs)|network\\.hostname|features\\.kubePrism|kubelet\\.nodeIP)",
    "machine\\.features$|cluster\\.(clusterName|controlPlane|etcd\\.(advertisedSubnets|subnet)|allowSchedulingOn\\w+)",
    "(Hostname|Resolver|TimeSync)Config",
  ].join("|")})(\\.|$)`,
);

/**
 * Returns where the settings of one patch belong: in the node's entry of `kept`, in its own patches, or in any patches. Links are
 * never shared, because Orrery configures those of new nodes.
 */
export function placeOf(
  settings: Setting[],
  { role, link, talos }: FoundNode,
  hasOwnLinks: boolean,
): "kept" | "node" | "shared" {
  const place = role === "worker" ? "machine.workerPatches" : "machine.controlPlanePatches";
  const others = settings.filter((setting) => !isLinkSetting(nameOf(setting)));
  const free = { talos, hasOtherCni: true, isIpv4Only: link.addresses.every(({ address }) => !address.includes(":")) };
  // The node already runs with a setting that Orrery would refuse in a patch.
  if (others.some((each) => managed.test(nameOf(each))) || patchProblems(place, patchesOf(others), free).length > 0) {
    return "kept";
  }
  if (others.length === settings.length) return "shared";
  return hasOwnLinks ? "node" : "kept";
}
