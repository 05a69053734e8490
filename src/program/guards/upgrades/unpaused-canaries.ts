/**
 * Guards an upgrade that cannot pause at its canaries, the nodes that are upgraded first. To pause, Orrery keeps the
 * other nodes on their previous versions, which only a successful `up` stores in the state.
 */

import { installerOf } from "../../../../components/talos-image/image-plan.ts";
import type { Deployed, NodePlan } from "../../../model/facts.ts";
import type { Finding } from "../../../model/findings.ts";
import { runsInstaller } from "../../../operations/observed/configured-versions.ts";
import { contentOf, systemDifference } from "../../../operations/observed/running-differences.ts";
import { runningSystems } from "../../../operations/observed/running-release.ts";
import { keptInstaller } from "../../../talos/config/kept-nodes.ts";
import { settingsRefusal } from "../../plan/guards/settings/settings-verdict.ts";
import type { ClusterPlan } from "../../plan/plan.ts";

/**
 * After an import or a failed first `up`, refuses any upgrade except that of Talos on the canaries.
 * @param schematic ID of the Talos image of the planned release
 */
export async function checkUnpausedUpgrade(
  stack: string,
  { config, facts: { nodes, release } }: ClusterPlan,
  deployed: Deployed,
  schematic: string | undefined,
): Promise<Finding[]> {
  const { canaries = [] } = config.rollout;
  const before = deployed.release;
  if (canaries.length === 0 || !deployed.isBootstrapped || !before || before.since) return [];
  const { talos, kubernetes } = release;
  // Detect a repetition of the same `up`, which must be able to continue although a node whose installation has failed
  // does not answer.
  const isRepeated =
    before.talos === talos &&
    before.kubernetes === kubernetes &&
    "schematic" in before &&
    before.schematic === schematic;
  const systems = await runningSystems(deployed, talos, true);
  const changeOf = (node: NodePlan): string[] => {
    const running = systems.get(node.name);
    const isCanary = canaries.includes(node.name);
    if (!running) return isCanary || isRepeated ? [] : [`${node.name} does not answer`];
    const installer = keptInstaller(config, node.name, installerOf(release, node));
    const hasSystem = runsInstaller(running, talos, installer);
    if ((isCanary || hasSystem) && running.kubernetes === kubernetes) return [];
    const expected = { talos, kubernetes, installer, content: contentOf(node.image, release) };
    return [`${node.name} ${systemDifference(running, expected)?.text ?? "runs another image"}`];
  };
  const changes = nodes.filter(({ name }) => deployed.nodes.get(name)?.address !== undefined).flatMap(changeOf);
  if (changes.length === 0) return [];
  const problem = {
    path: "rollout.canaries",
    message: `cannot pause the upgrade, because no successful \`up\` has recorded the cluster's current release: ${changes.join("; ")}`,
    hint: "first run `up` with the release that these nodes run, or remove the setting to upgrade all nodes",
  };
  return settingsRefusal(stack, [problem]);
}
