import { isCiliumTestedWith, kubernetesRange, minorNumber } from "../../config/compatibility.ts";
import type { Deployed, Versions } from "../../model/facts.ts";

/** @default `cilium` is unknown */
export type ClusterVersions = Versions & { cilium?: string };

export type UpgradeStep = "talos" | "kubernetes";

/**
 * Returns the order of an upgrade: Talos first, unless its new version does not support the current Kubernetes version.
 * @returns undefined if one of the two would be unsupported in any order
 */
export function upgradeOrder(from: ClusterVersions, to: ClusterVersions): UpgradeStep[] | undefined {
  const supports = (talos: string, kubernetes: string) => kubernetesRange(talos)?.holds(kubernetes) ?? false;
  if (supports(to.talos, from.kubernetes)) return ["talos", "kubernetes"];
  return supports(from.talos, to.kubernetes) ? ["kubernetes", "talos"] : undefined;
}

/**
 * Returns whether a single node can catch up with its cluster in one upgrade.
 * @param isIdleWorker whether it is a worker without pods, whose kubelet can skip minor versions
 */
export function isOneUpgrade(from: Versions, to: Versions, isIdleWorker: boolean): boolean {
  const steps = (part: keyof Versions) => minorNumber(to[part]) - minorNumber(from[part]);
  // Kubernetes supports a kubelet that is three minor versions older than the API server.
  return (
    steps("talos") <= 1 && steps("kubernetes") <= (isIdleWorker ? 3 : 1) && upgradeOrder(from, to)?.[0] === "talos"
  );
}

/**
 * Returns the versions of an interrupted upgrade that was reverted in the stack file. Some nodes can run them, or have
 * other extensions, although no resource changes.
 * @param schematic of the next image
 */
export function revertedUpgrade(
  { release, upgradingTo }: Pick<Deployed, "release" | "upgradingTo">,
  next: Versions,
  schematic: string,
): Versions | undefined {
  const { talos, kubernetes, published = { schematic } } = release ?? {};
  const isPrevious = talos === next.talos && kubernetes === next.kubernetes && published.schematic === schematic;
  return isPrevious ? upgradingTo : undefined;
}

/**
 * Returns whether Cilium must be upgraded before the nodes: its current version is not tested with the new Kubernetes
 * version, and the new one is tested with the current Kubernetes version.
 */
export function isCiliumFirst(from: ClusterVersions, to: ClusterVersions): boolean {
  if (from.cilium === undefined || to.cilium === undefined || from.cilium === to.cilium) return false;
  return (
    isCiliumTestedWith(from.cilium, to.kubernetes) === false && isCiliumTestedWith(to.cilium, from.kubernetes) === true
  );
}
