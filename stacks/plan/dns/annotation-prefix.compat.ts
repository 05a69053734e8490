/**
 * Orrery 1.2 did not set the annotation prefix of external-dns, so chart 1.22 and later have used their own. A change of
 * the prefix would delete the records of the user's objects.
 */
import type { AddonPlan } from "../../../catalogue/addon.ts";
import { usualPrefix } from "../../../catalogue/external-dns.ts";
import { withContent } from "../../../catalogue/plan/addon-content.ts";
import { compareVersions } from "../../../config/compatibility.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Deployed } from "../../../facts/facts.ts";
import { storedCharts } from "../../charts/stored-charts.ts";

const newPrefix = "external-dns.kubernetes.io/";

/** Keeps the prefix of such a deployed add-on, until the stack file names one. */
export function withDeployedPrefix(addons: AddonPlan[], config: ClusterConfig, deployed?: Deployed): AddonPlan[] {
  const kept = addons.filter(({ name, values }) => {
    if (!deployed || values.annotationPrefix !== usualPrefix) return false;
    const isNamed = ["settings", "values"].some((key) => valueAt(config.addons, [name, key, "annotationPrefix"]));
    const stored = deployed.chartOf?.(name)?.values;
    if (isNamed || !stored || (stored.annotationPrefix ?? newPrefix) !== newPrefix) return false;
    return compareVersions(storedCharts(deployed)({ addon: name }) ?? "", "1.22") >= 0;
  });
  return kept.reduce((all, { name, warnings = [] }) => {
    const warning = `keeps the annotation prefix ${newPrefix}, so it ignores the host names of the other add-ons; add your annotations with the prefix ${usualPrefix}, then set addons.${name}.settings.annotationPrefix to it`;
    return withContent(all, name, ({ values }) => ({ values: { ...values, annotationPrefix: newPrefix } })).map(
      (each) => (each.name === name ? { ...each, warnings: [...warnings, warning] } : each),
    );
  }, addons);
}
