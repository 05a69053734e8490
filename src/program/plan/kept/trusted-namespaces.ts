/**
 * Keeps the namespaces of custom add-ons that a deployed default-deny policy trusts. Removing that trust can cut off
 * their traffic, so the user must choose in the stack file.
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

/** Keeps trusting those namespaces, and asks the user to choose, until the stack file sets `trusted`. */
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
  // Without ingress rules, a namespace from `exempt` looks like a trusted one, so the user is asked about it too.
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
