import { installerOf } from "../../../components/talos-image/image-plan.ts";
import type { ClusterFacts, NodePlan } from "../../model/facts.ts";
import { isSameInstaller } from "../../operations/observed/configured-versions.ts";
import { contentOf, type ExpectedSystem, storedSystem } from "../../operations/observed/running-differences.ts";
import type { PlannedSystems } from "../../operations/upgrade/catch-up.ts";
import { keptInstaller } from "../../talos/config/kept-nodes.ts";
import { awaitsEtcd } from "../mode.ts";
import type { CheckedPlan } from "./checked-plan.ts";
import { keepsNodes } from "./outputs.ts";

/** Returns the Talos version, Kubernetes version and image that each node must run after this `up`. */
export function plannedSystems(plan: CheckedPlan): PlannedSystems {
  const { config, facts, canaries, deployed, conditions } = plan;
  const { isRefreshed = false } = plan.caller;
  const systemOf = ({ release }: ClusterFacts, node: NodePlan): ExpectedSystem => ({
    talos: release.talos,
    kubernetes: facts.release.kubernetes,
    installer: keptInstaller(config, node.name, installerOf(release, node)),
    content: contentOf(node.image, release),
  });
  // The canaries (the nodes that are upgraded first) come last, so that their entries win in the map.
  const entries = [facts, ...(canaries ? [canaries.facts] : [])].flatMap((each) =>
    each.nodes.map((node) => {
      const [planned, stored] = [systemOf(each, node), storedSystem(deployed, node.name, config)];
      const isDeployed =
        stored?.talos === planned.talos &&
        stored.kubernetes === planned.kubernetes &&
        isSameInstaller(stored.installer, planned.installer);
      return [node.name, { ...planned, isDeployed }] as const;
    }),
  );
  const startsNoUpgrade = keepsNodes(plan) || awaitsEtcd(plan.mode);
  return { nodes: new Map(entries), isRefreshed, obstacle: conditions.upgradeProblem, startsNoUpgrade };
}
