/** The inputs of a cluster's upgrade resource, which Pulumi shows in its diff. Pure functions. */
import type { Canaries } from "./canaries.ts";
import type { Versions } from "./facts.ts";

export type UpgradeInputs = Record<"talos" | "kubernetes" | "images", string> & { canaries?: string };

interface PlannedSystems extends Versions {
  /** Installers of all nodes. */
  installers: readonly string[];
  /** @default none */
  canaries?: Canaries;
}

export function upgradeName(cluster: string): string {
  return `${cluster}-upgrade`;
}

/**
 * @param kept the stored inputs, if no deployed node gets another image. The stored `images` then stay, so that adding
 *   or removing a node with its own image does not look like an upgrade. @default none
 */
export function upgradeInputs(
  { talos, kubernetes, installers, canaries }: PlannedSystems,
  kept?: UpgradeInputs,
): UpgradeInputs {
  return {
    talos,
    kubernetes,
    images: kept?.talos === talos ? kept.images : [...new Set(installers)].sort().join("\n"),
    ...(canaries && { canaries: `Talos ${canaries.release.talos} on ${canaries.nodes.toSorted().join(", ")}` }),
  };
}

/** Returns a text such as `Talos v1.14.1 -> v1.14.5`; empty without a change. */
export function describeUpgradeInputs(before: UpgradeInputs, after: UpgradeInputs): string {
  const changes = [
    ...(before.talos === after.talos ? [] : [`Talos ${before.talos} -> ${after.talos}`]),
    ...(before.kubernetes === after.kubernetes ? [] : [`Kubernetes ${before.kubernetes} -> ${after.kubernetes}`]),
    ...(before.canaries === after.canaries ? [] : [after.canaries ?? "no canaries"]),
  ];
  const hasOtherImages =
    before.images !== after.images && before.talos === after.talos && before.canaries === after.canaries;
  return [...changes, ...(hasOtherImages ? ["images"] : [])].join(", ");
}
