/** Entries of the catalogue that a `PlatformService` can name. */
import type { Addon, ClusterFacts, Values } from "../../../catalogue/addon.ts";
import { manifestsUrl } from "../../../catalogue/charts/archive.ts";
import { templateFacts } from "../../../catalogue/delivery/sveltos-templates.ts";

export interface Application {
  chart: { repository: string; name: string; version: string };
  namespace: string;
  values: Values;
}

/** Returns the add-ons that consist of one chart, which works in any cluster with its default settings. */
export function applicationsOf(entries: readonly Addon[], facts: ClusterFacts): Record<string, Application> {
  const other = templateFacts(facts);
  return Object.fromEntries(
    entries.flatMap((addon): [string, Application][] => {
      const { name, chart, namespace } = addon;
      const { success, data: settings } = addon.settings.safeParse({});
      if (!success || !chart || typeof chart.version !== "string") return [];
      if (addon.byDefault || addon.directOnly || addon.retired || addon.valuesOfOthers) return [];
      const { repository, version } = chart;
      // Helm creates the namespace without labels, so Talos enforces the level baseline.
      if (manifestsUrl({ ...chart, version }) || namespace.podSecurity === "privileged") return [];
      const parts = [addon.objectsBefore, addon.objects, addon.secrets, addon.machine];
      const needs = (addon.needs?.(facts, settings) ?? []).filter(({ capability }) => capability !== "cni");
      if (needs.length > 0 || parts.some((part) => part?.(facts, settings).length)) return [];
      const text = JSON.stringify(addon.values?.(facts, settings) ?? {});
      // Sveltos would read braces as its own template.
      if (text.includes("{{") || text !== JSON.stringify(addon.values?.(other, settings) ?? {})) return [];
      const application = { chart: { repository, name: chart.name, version }, namespace: namespace.name };
      return [[name, { ...application, values: JSON.parse(text) }]];
    }),
  );
}
