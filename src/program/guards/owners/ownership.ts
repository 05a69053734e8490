/** Keeps a run from taking over what another tool has installed in Kubernetes. */

import * as pulumi from "@pulumi/pulumi";
import { deliveries } from "../../../addons/delivery/delivery.ts";
import { newFootprints } from "../../../addons/ownership/footprints.ts";
import { describe, type Problem, problemIf } from "../../../config/index.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Deployed } from "../../../model/facts.ts";
import { type Finding, finding, warnings } from "../../../model/findings.ts";
import { observe } from "../../../model/observation.ts";
import { types } from "../../../model/resource-types.ts";
import { isPartOf } from "../../../model/urn.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { inventoryOf, inventoryWith } from "../../../operations/observed/owner-inventory.ts";
import { settingsRefusal } from "../../plan/guards/settings/settings-verdict.ts";
import type { ClusterPlan } from "../../plan/plan.ts";
import { storedObjects } from "../../read/stored-objects.ts";
import { checkLater } from "../deferred-check.ts";
import { featureChecks } from "../feature-checks.ts";
import { type Findings, findForeign, type Question } from "./findings.ts";

const subject = "whether another tool has installed the new add-ons and objects";

/**
 * Returns the Helm releases and objects that the plan newly creates, with the settings that allow a takeover.
 * @param deployed has no resources in an import
 */
export function ownershipQuestion(plan: ClusterPlan, deployed: Pick<Deployed, "resources">): Question {
  const stored = storedObjects(deployed, types.platformAddons);
  const footprints = [
    ...newFootprints(plan.addons, plan.facts, stored),
    ...featureChecks().flatMap((part) => part.newFootprints?.(plan, deployed) ?? []),
  ];
  const { addons: entries, adopt = [], provided } = plan.config;
  const existingSecrets = Object.keys(entries).filter((name) => valueAt(entries, [name, "existingSecrets"]));
  return { footprints, stored, adopt, provided, existingSecrets, entries };
}

/**
 * Refuses to take over Helm releases and objects that Orrery has not created.
 * Only queries the cluster if the plan has a Helm release or an object that the state does not have.
 */
export async function checkOwners(stack: string, plan: ClusterPlan, deployed: Deployed): Promise<Finding[]> {
  if (!deployed.isBootstrapped) return [];
  const findingsIn = (found: Findings): Finding[] => [
    ...warnings(...found.warnings.map(describe)),
    ...settingsRefusal(stack, found.refusals),
  ];
  const lost = uninstalledEngines(plan, deployed);
  if (lost.length > 0) return settingsRefusal(stack, lost);
  const question = ownershipQuestion(plan, deployed);
  if (question.footprints.length === 0) return [];

  const cluster = clusterInState(deployed, plan.facts.name);
  const found = await observe(() => findForeign(inventoryOf(cluster, 30), question));
  if (found.isKnown) return findingsIn(found.value);
  if (pulumi.runtime.isDryRun())
    return [finding.unknown(`cannot check ${subject}, so \`up\` checks it: ${found.reason}`)];

  // Check later instead of refusing now, because this run can be the one that repairs the cluster or renews its
  // credentials.
  checkLater(plan.facts.name, {
    name: "owners",
    event: "beforeCreate",
    appliesTo: (urn) => isPartOf(urn, types.platformAddons) || isPartOf(urn, types.downstreamClusters),
    check: async (kubeconfig) => {
      const later = await observe(() => findForeign(inventoryWith(kubeconfig, `cannot check ${subject}`), question));
      return later.isKnown
        ? findingsIn(later.value)
        : [finding.unknown(`${later.reason}; run \`up\` again when Kubernetes answers`)];
    },
  });
  return [];
}

function uninstalledEngines({ config }: ClusterPlan, { chartOf }: Deployed): Problem[] {
  const isStored = (engine: string): boolean => chartOf?.(engine) !== undefined && !chartOf(engine)?.isDropped;
  const engines = deliveries().filter(({ installation }) => installation);
  return engines.flatMap(({ name: engine }) =>
    problemIf(config.provided.includes(`delivery:${engine}`) && isStored(engine), {
      path: "provided",
      value: `delivery:${engine}`,
      message: "names a tool that this stack has installed, and that `up` would uninstall",
      hint: `remove the entry, and enable addons.${engine}`,
    }),
  );
}
