import { installedMachine, planMetalInstallers } from "../../../components/talos-image/image-plan.ts";
import type { ClusterFacts, Deployed } from "../../model/facts.ts";

/**
 * Returns the installers of bare-metal nodes in the state. Older states do not contain them: those of existing nodes
 * had no digest.
 */
export function metalInstallersIn({ release, nodes }: Deployed, facts: ClusterFacts): string[] {
  if (release?.since === undefined) return [];
  if (release.published?.metalInstallers) return Object.values(release.published.metalInstallers);
  const existing = facts.nodes.filter(({ name, metal }) => metal && nodes.has(name));
  const machines = existing.map((node) => installedMachine(facts.release, node));
  return planMetalInstallers(facts.release, machines).map(({ reference }) => reference);
}
