/**
 * Protects a cluster while it moves from a shared profile to its own.
 * Source: github.com/projectsveltos/addon-controller, v1.13.0: controllers/handlers_resources.go (objects that a profile
 * no longer contains are deleted, but not after an error).
 */
import type { KubernetesObject } from "../../../addons/addon.ts";
import type { ProfileSpec } from "../../gitops/delivery/sveltos.ts";
import type { NamespaceProfile } from "../../gitops/delivery/sveltos-namespaces.ts";

/**
 * Adds a check to the templates of shared profiles, which fails for excluded clusters. A ConfigMap can change
 * before its profile does. Sveltos would then give a leaving cluster the settings of others, and delete its own objects.
 * @param namespaces stay unchanged, because other clusters get them as dependencies
 */
export function guarded(
  objects: readonly KubernetesObject[],
  namespaces: readonly NamespaceProfile[],
): KubernetesObject[] {
  const excluded = new Map<string | undefined, string[]>();
  for (const { spec } of objects) {
    const { clusterSelector, policyRefs = [], helmCharts = [] } = (spec ?? {}) as ProfileSpec;
    const clusters = clusterSelector?.matchExpressions?.flatMap(({ values = [] }) => values) ?? [];
    for (const { name } of [...policyRefs, ...helmCharts.flatMap(({ valuesFrom }) => valuesFrom)])
      excluded.set(name, clusters);
  }
  for (const { name } of namespaces) excluded.delete(name);
  return objects.map((object) => {
    const clusters = excluded.get(object.metadata.name)?.map((name) => JSON.stringify(name)) ?? [];
    if (object.kind !== "ConfigMap" || clusters.length === 0) return object;
    const guard = `{{- $excluded := and (has .Cluster.metadata.name (list ${clusters.join(" ")})) (fail "this profile is for other clusters") -}}\n`;
    const texts = Object.entries(object.data as Record<string, string>);
    return { ...object, data: Object.fromEntries(texts.map(([key, text]) => [key, guard + text])) };
  });
}
