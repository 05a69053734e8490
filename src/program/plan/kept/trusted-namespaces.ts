/**
 * A deployed default-deny policy may trust the namespaces of custom add-ons. Removing that trust can cut off their
 * traffic, so it needs a decision.
 */
import type { AddonPlan } from "../../../addons/addon.ts";
import { withContent } from "../../../addons/plan/addon-content.ts";
import { exemptNamespaces, trustedNamespaces, withTrusted } from "../../../catalogue/network-policies.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Objects } from "../../charts/delivered-addons.ts";
import type { Delivered } from "../../read/delivered.ts";
import { deployedObjects } from "./deployed-objects.ts";
import type { DownstreamPlace } from "./warnings.ts";

const addon = "network-policies";

/** Keeps trusting those namespaces until the stack file sets `trusted`. @param cluster its name */
export function withTrustedNamespaces(
  addons: AddonPlan[],
  config: Pick<ClusterConfig, "addons">,
  delivered: Delivered,
  { cluster, downstream }: { cluster: string; downstream?: DownstreamPlace },
): AddonPlan[] {
  const planned = addons.find(({ name }) => name === addon)?.objects;
  if (!planned || valueAt(config.addons, [addon, "settings", "trusted"])) return addons;
  const deployed = deployedObjects(delivered(), addon, cluster, downstream);
  const namespacesIn: (objects: Objects) => string[] | undefined =
    trustedNamespaces(deployed) && trustedNamespaces(planned) ? trustedNamespaces : exemptNamespaces;
  // Without rules for ingress, a namespace that was listed in `exempt` looks the same, so the decision includes it.
  const lost = (namespacesIn(deployed) ?? []).filter(
    (name) => !namespacesIn(planned)?.includes(name) && addons.some(({ namespace }) => namespace.name === name),
  );
  if (lost.length === 0) return addons;
  const path = `${downstream?.pathOfAddon(addon) ?? `addons.${addon}`}.settings.trusted`;
  const decision = {
    risk: `default deny does not cover the custom add-ons in ${lost.join(", ")}, whose pods can reach every other pod`,
    fix: { set: { [path]: [] }, note: "their traffic then needs network policies, unless you list them in exempt" },
    accept: { set: { [path]: lost } },
  };
  return withContent(addons, addon, ({ objects }) => ({ objects: withTrusted(objects, lost) })).map((each) =>
    each.name === addon ? { ...each, decisions: [decision] } : each,
  );
}
