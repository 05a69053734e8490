/** Entries of the catalogue that a `PlatformService` can name. */
import type { Addon, ClusterFacts, Values } from "../../../../addons/addon.ts";
import { manifestsUrl } from "../../../../addons/charts/archive.ts";
import { effectiveChart } from "../../../../addons/versions/chart-version.ts";
import { templateFacts } from "../../../gitops/delivery/sveltos-templates.ts";
import { adaptations } from "./adapted-applications.ts";

export interface Application {
  chart: { repository: string; name: string; version: string };
  namespace: string;
  values: Values;
  /** Further values, unless the service was created without them: its cluster can lack a storage class. */
  newValues?: Values;
  /** An operator that is installed under its name, and kept when the service is deleted. @default none */
  operator?: Application & { name: string };
}

/** A value that charts ignore. It shows that a service has got `newValues`. */
const volumesMark = "orreryVolumes";

/** Template that sets `$spec` to the application of a service with the service's own fields. */
export const applicationTemplate = `{{- if hasKey $spec "application" -}}
{{- $application := index $applications $spec.application -}}
{{- $existing := toRawJson (dig "resources" dict .observed) -}}
{{- $isEarlier := and (contains $application.chart.name $existing) (not (contains "${volumesMark}" $existing)) -}}
{{- if and (hasKey $application "newValues") (not $isEarlier) -}}
{{- $application = mergeOverwrite $application (dict "values" $application.newValues) -}}
{{- end -}}
{{- $spec = mergeOverwrite $application $spec -}}
{{- end -}}`;

/** Placeholder for the name of the tenant's cluster in values. */
export const tenantName = "stand-in-tenant";

/**
 * Returns the add-ons that consist of one chart, which works in any cluster with its default settings, and those that
 * are adapted for tenants.
 * @param facts of the management cluster
 * @param zone domain below which downstream clusters have theirs
 */
export function applicationsOf(
  entries: readonly Addon[],
  facts: ClusterFacts,
  zone: string | undefined,
): Record<string, Application> {
  // Tenants get the versions of the release.
  const { charts: _charts, ...ofRelease } = facts;
  const { domain: _, ...common } = ofRelease;
  const tenant = { ...common, name: tenantName, ...(zone ? { domain: `${tenantName}.${zone}` } : {}) };
  return Object.fromEntries(entries.flatMap((addon) => adapted(addon, entries, tenant) ?? unchanged(addon, ofRelease)));
}

function unchanged(addon: Addon, facts: ClusterFacts): [string, Application][] {
  const { name, chart, namespace } = addon;
  const { success, data: settings } = addon.settings.safeParse({});
  if (!success || !chart || typeof chart.version !== "string") return [];
  if (addon.byDefault || addon.directOnly || addon.retired || addon.valuesOfOthers) return [];
  // Helm creates the namespace without labels, so Talos enforces the level baseline.
  if (manifestsUrl({ ...chart, version: chart.version }) || namespace.podSecurity === "privileged") return [];
  const parts = [addon.objectsBefore, addon.objects, addon.secrets, addon.machine];
  const needs = (addon.needs?.(facts, settings) ?? []).filter(({ capability }) => capability !== "cni");
  if (needs.length > 0 || parts.some((part) => part?.(facts, settings).length)) return [];
  const values = addon.values?.(facts, settings) ?? {};
  const text = JSON.stringify(values);
  // Sveltos would read braces as its own template.
  if (text.includes("{{") || text !== JSON.stringify(addon.values?.(templateFacts(facts), settings) ?? {})) return [];
  return [[name, applicationOf(addon, facts, values)]];
}

/** Returns undefined for an add-on without an adaptation. */
function adapted(addon: Addon, entries: readonly Addon[], facts: ClusterFacts): [string, Application][] | undefined {
  const adaptation = adaptations[addon.name];
  if (!adaptation) return undefined;
  const application = applicationOf(addon, facts, adaptation.values(addon, facts));
  const needed = entries.find(({ name }) => name === adaptation.needs);
  if (needed) {
    const values = needed.values?.(facts, needed.settings.parse({ replicas: 1 })) ?? {};
    application.operator = { name: needed.name, ...applicationOf(needed, facts, values) };
  }
  const volumes = adaptation.volumes?.(addon, facts);
  if (!volumes) return adaptation.names.map((name) => [name, application]);
  const persistent = { ...application, newValues: { ...volumes, [volumesMark]: true } };
  return [
    ...adaptation.names.map((name): [string, Application] => [name, persistent]),
    [`${adaptation.names[0]}-ephemeral`, { ...application, newValues: { [volumesMark]: false } }],
  ];
}

function applicationOf(addon: Addon, facts: ClusterFacts, values: Values): Application {
  const { name, namespace } = addon;
  const chart = effectiveChart(addon, facts);
  if (!chart) throw new Error(`the add-on ${name} has no chart`);
  const { version } = chart;
  return { chart: { repository: chart.repository, name: chart.name, version }, namespace: namespace.name, values };
}
