import { installedMachine, planMetalInstallers } from "../../../components/talos-image/image-plan.ts";
import type { ClusterFacts, Deployed } from "../../model/facts.ts";

/**
 * Returns the Talos installer images of the deployed bare-metal nodes. Older states don't store these images, so it
 * derives them from the plan. The result has no digests, because such nodes were installed without one.
 */
export function metalInstallersIn({ release, nodes }: Deployed, facts: ClusterFacts): string[] {
  if (release?.since === undefined) return [];
  if (release.published?.metalInstallers) return Object.values(release.published.metalInstallers);
  const existing = facts.nodes.filter(({ name, metal }) => metal && nodes.has(name));
  const machines = existing.map((node) => installedMachine(facts.release, node));
  return planMetalInstallers(facts.release, machines).map(({ reference }) => reference);
}
