/**
 * Asks before Spegel serves the nodes' images without a login. Orrery cannot know which images pods pull with
 * `imagePullSecrets`, and no value of the chart hides them for certain: its filters only match the name in the request,
 * so a layer is served by its digest under any allowed name. Pure functions.
 * Source: github.com/spegel-org/spegel, v0.7.4: pkg/registry/registry.go (`registryHandler`).
 */
import type { AddonPlan } from "../../../../catalogue/addon.ts";
import type { Decision } from "../../../../model/decisions.ts";
import type { ClusterPlan } from "../../cluster-plan.ts";
import { unlessAccepted } from "../accepted-risks.ts";

const isOpen = ({ name, values }: AddonPlan): boolean => name === "spegel" && !values.basicAuthSecretName;

export function sharedImageDecisions({ addons, config, downstream, facts }: ClusterPlan): Decision[] {
  const clusters = Object.entries({ [facts.name]: addons, ...downstream?.addons }).flatMap(([cluster, planned]) =>
    planned.some(isOpen) ? cluster : [],
  );
  if (clusters.length === 0) return [];
  const risk = `Spegel serves the images on the nodes of ${clusters.join(", ")} to every pod and every machine that reaches a node, without a login, even those pulled with imagePullSecrets`;
  return unlessAccepted(config, "spegel-shares-images", risk, "disable the add-on spegel if any image is private");
}
