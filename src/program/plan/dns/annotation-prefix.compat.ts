/**
 * Keeps a deployed external-dns on its annotation prefix. Orrery 1.2 set no prefix, so with chart 1.22 or later,
 * external-dns got that chart's new default, `newPrefix`. Switching it to Orrery's `usualPrefix` would delete the DNS
 * records of the objects that the user has annotated with `newPrefix`.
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
    // Drop Orrery's `annotationPrefix` value if the user sets the prefix in `extraArgs` or `env`. The chart passes the
    // value as a flag, which would override the user's variable, and external-dns exits if it gets a flag twice.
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
  // With chart 1.22 or later, the flag `pihole-api-version` keeps external-dns from starting, so such an installation
  // has never used the new prefix.
  return (
    compareVersions(own.map(chartVersionIn).find(Boolean) ?? "", "1.22") >= 0 && !text.includes("pihole-api-version")
  );
}
