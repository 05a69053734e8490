/**
 * Keeps the annotation prefix of a deployed external-dns. Orrery 1.2 did not set the annotation prefix of external-dns,
 * so chart 1.22 and later have used their own. A change of the prefix would delete the records of the user's objects.
 */

import type { AddonPlan } from "../../../addons/addon.ts";
import { chartVersionIn } from "../../../addons/delivery/release-inputs.ts";
import { usualPrefix } from "../../../addons/external-dns.ts";
import { withContent } from "../../../addons/plan/addon-content.ts";
import { compareVersions } from "../../../config/compatibility.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { objectsOfAddon } from "../../charts/delivered-addons.ts";
import type { Delivered } from "../../read/delivered.ts";
import { type DownstreamPlace, withKeptWarnings } from "../kept/warnings.ts";

const newPrefix = "external-dns.kubernetes.io/";

/** Keeps `newPrefix` for an external-dns that is deployed with it, until the stack file sets a prefix. */
export function withDeployedPrefix(
  addons: AddonPlan[],
  config: ClusterConfig,
  delivered: Delivered,
  downstream?: DownstreamPlace,
): AddonPlan[] {
  const unnamed = addons.filter(
    ({ name, values }) =>
      values.annotationPrefix === usualPrefix &&
      !["settings", "values"].some((key) => valueAt(config.addons, [name, key, "annotationPrefix"])),
  );
  return unnamed.reduce((all, { name, values: planned }) => {
    // If the user sets the prefix by flag or variable, drop Orrery's value. The chart turns it into the flag, which
    // overrides the variable, and external-dns exits if it gets the flag twice.
    if (/annotation[-_]prefix/i.test(JSON.stringify([planned.extraArgs, planned.env])))
      return withContent(all, name, ({ values: { annotationPrefix: _, ...values } }) => ({ values }));
    if (!hasNewPrefix(delivered(), name, downstream?.name)) return all;
    const setting = `${downstream?.pathOfAddon(name) ?? `addons.${name}`}.settings.annotationPrefix`;
    const warning = `keeps the annotation prefix ${newPrefix}, so it ignores the host names of the other add-ons; add your annotations with the prefix ${usualPrefix}, then set ${setting} to it`;
    const prefixed = withContent(all, name, ({ values }) => ({ values: { ...values, annotationPrefix: newPrefix } }));
    return withKeptWarnings(prefixed, name, [warning]);
  }, addons);
}

function hasNewPrefix(objects: ReturnType<Delivered>, addon: string, cluster?: string): boolean {
  const own = objectsOfAddon(objects, { addon, cluster }, "-values");
  // Search the values as text, because Sveltos and Argo CD can have them as a template, which is not YAML.
  const text = JSON.stringify(own.map(({ spec, data, values }) => [spec, data, values]));
  const [, prefix] = /annotationPrefix[\\"']*:[\\"'\s]*([^\\"'\s]+)/.exec(text) ?? [];
  if (prefix) return prefix === newPrefix;
  // The newer chart can't start with `pihole-api-version`, so such an installation has never used the new prefix.
  return (
    compareVersions(own.map(chartVersionIn).find(Boolean) ?? "", "1.22") >= 0 && !text.includes("pihole-api-version")
  );
}
