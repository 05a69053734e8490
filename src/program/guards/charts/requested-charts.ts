/**
 * Reads the chart version and values of a Helm release from the objects that request it from Argo CD, Flux or Sveltos,
 * in a state or in rendered files.
 */
import type { ClusterFacts, KubernetesObject, Values } from "../../../addons/addon.ts";
import { releaseIn } from "../../../addons/delivery/release-inputs.ts";
import { managementCluster } from "../../../addons/sveltos-cluster.ts";
import { valuesInTemplate } from "../../../addons/template-values.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { PlannedRelease } from "../../charts/changed-releases.ts";
import { type ChartsPlan, managedNamed } from "../../charts/planned-charts.ts";
import { versionsIn } from "../../charts/stored-charts.ts";

export interface RequestedChart {
  version: string;
  values: Values;
}

export function requestedIn(
  objects: readonly Partial<KubernetesObject>[],
  { name, cluster }: PlannedRelease,
  plan: ChartsPlan,
): RequestedChart | undefined {
  const version = versionsIn(objects)({ addon: name, cluster });
  if (!version) return undefined;
  const { facts, annotations } = managedNamed(plan, cluster) ?? { facts: plan.facts, annotations: {} };
  for (const prefix of cluster ? [`${cluster}-${name}`, `downstream-${name}`] : [name]) {
    for (const object of objects) {
      if (object.metadata?.name !== (object.kind === "ConfigMap" ? `${prefix}-values` : prefix)) continue;
      const text =
        valueAt(object.data, ["values.yaml"]) ?? valueAt(object.spec, ["template", "spec", "source", "helm", "values"]);
      const values =
        typeof text === "string" ? valuesInTemplate(filled(text, facts, annotations)) : releaseIn(object).values;
      if (values) return { version, values };
    }
  }
  return { version, values: {} };
}

/** Evaluates the expressions that Orrery writes into templates for several clusters. */
function filled(template: string, facts: ClusterFacts, own: Readonly<Record<string, string>>): string {
  const annotations = { ...own, ...managementCluster(facts).metadata.annotations };
  return template
    .replace(/\{\{ [$.]name \}\}/g, facts.name)
    .replaceAll("{{ $endpoint }}", facts.addresses.vip)
    .replace(/\{\{ index (?:\$pods|\(splitList .*?\)\)) (\d+) \}\}/g, (_, at) => facts.addresses.podSubnets[at] ?? "")
    .replace(/\{\{ index \S*\.metadata\.annotations "(.*?)" \}\}/g, (_, key) => annotations[key] ?? "");
}
