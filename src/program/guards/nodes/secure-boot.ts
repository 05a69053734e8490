/**
 * Asks bare-metal machines whether they use Secure Boot, because the state of an imported cluster can wrongly say that
 * they don't.
 */
import { isDeepStrictEqual } from "node:util";
import type { ClusterConfig, Problem, Release } from "../../../config/index.ts";
import type { Deployed } from "../../../model/facts.ts";
import type { Confirmed } from "../../../model/observed.ts";
import { askDeployed } from "../../../operations/nodes/query-nodes.ts";
import { bootsSecurely } from "../../../operations/observed/running-image.ts";
import { fixedImageProblems } from "../../plan/guards/upgrades/image-changes.ts";
import { variantOf } from "../../plan/images/variants.ts";
import type { ClusterPlan } from "../../plan/plan.ts";

/** Corrects what the state says about Secure Boot, for the machines on which the stack file enables it. */
export async function withConfirmedSecureBoot<T extends Deployed>(
  deployed: T,
  config?: ClusterConfig,
  release?: Release,
): Promise<T> {
  if (!config || !release) return deployed;
  const signed = config.metal.filter((machine) => variantOf(release, machine).secureBoot);
  const names = [...deployed.nodes].flatMap(([name, { number }]) =>
    signed.some(({ suffix }) => suffix === number?.suffix) ? name : [],
  );
  return corrected(deployed, names, release);
}

/** Returns the machines with Secure Boot that would be upgraded to an unsigned system. */
export async function unsignedUpgradeProblems(plan: ClusterPlan, deployed: Confirmed): Promise<Problem[]> {
  const { nodes, release } = plan.facts;
  const isNewRelease = (["talos", "kernelArguments"] as const).some(
    (key) => !isDeepStrictEqual(deployed.release?.[key] ?? release[key], release[key]),
  );
  const upgraded = nodes.filter(
    ({ name, metal, image }) =>
      metal && !image?.installer && (isNewRelease || !isDeepStrictEqual(image, deployed.nodes.get(name)?.image)),
  );
  const found = await corrected(
    deployed,
    upgraded.map(({ name }) => name),
    release,
  );
  return fixedImageProblems(found, { ...plan, requirements: [] }, upgraded);
}

async function corrected<T extends Deployed>(deployed: T, names: readonly string[], { talos }: Release): Promise<T> {
  const unsigned = [...deployed.nodes].flatMap(([name, { image }]) =>
    image && !image.secureBoot && names.includes(name) ? name : [],
  );
  const answers = await askDeployed(talos, deployed, unsigned, bootsSecurely);
  const nodes = new Map(deployed.nodes);
  for (const [name, node] of nodes) {
    if (node.image && answers.get(name)) nodes.set(name, { ...node, image: { ...node.image, secureBoot: true } });
  }
  return { ...deployed, nodes };
}
