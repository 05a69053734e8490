/**
 * The platform of downstream clusters with Argo CD: an ApplicationSet per add-on creates an Application for every
 * registered cluster with matching labels. An Application cannot contain objects, so the objects of an add-on are a
 * small chart in the Git repository with a separate ApplicationSet.
 * Source: github.com/argoproj/argo-cd, v3.2.3: docs/operator-manual/applicationset/Generators-Cluster.md (labels and
 * annotations of the cluster's Secret), GoTemplate.md (Sprig functions; every string is a separate template),
 * Application-Deletion.md, docs/user-guide/auto_sync.md (`retry.refresh`; a negative limit means none).
 */

import type { AddonPlan, ClusterFacts, KubernetesObject } from "../../../addons/addon.ts";
import { serverSideDiff } from "../../../addons/argocd.ts";
import { namespacesOf } from "../../../addons/plan/namespaces.ts";
import { type ClusterSelector, factAnnotations } from "../../../addons/sveltos-cluster.ts";
import { partOf } from "../../../operations/observed/origin.ts";
import { inWave, schemaOptions } from "../../gitops/delivery/argocd.ts";
import { isOci } from "../../gitops/delivery/delivered.ts";
import { yamlText } from "../../gitops/delivery/manifests.ts";
import { type TemplateExpressions, textWith } from "../../gitops/delivery/sveltos-templates.ts";
import {
  type DownstreamPlatform,
  downstreamAnnotations,
  groupByContent,
  replacePlaceholders,
} from "./sveltos-downstream.ts";

const engineNamespace = "argocd";

interface ObjectRepository {
  url: string;
  revision: string;
  folder: string;
}

export interface ArgoPlatform {
  objects: KubernetesObject[];
  /** Files for the repository, by path. */
  files: Record<string, string>;
}

const annotation = (name: string) => `index .metadata.annotations "${name}"`;

/** Template expressions in an ApplicationSet, which read the Secret of each cluster. */
const inSet: TemplateExpressions = {
  name: "{{ .name }}",
  endpoint: `{{ ${annotation(factAnnotations.endpoint)} }}`,
  pods: (index) => `{{ index (splitList "," (${annotation(factAnnotations.pods)})) ${index} }}`,
};

/** Template expressions in a generated chart, which read values that the ApplicationSet sets. */
const inChart: TemplateExpressions = {
  name: "{{ .Values.name }}",
  endpoint: "{{ .Values.endpoint }}",
  pods: (index) => `{{ index .Values.pods ${index} }}`,
};

export function argoPlatform(clusters: readonly DownstreamPlatform[], repository: ObjectRepository): ArgoPlatform {
  const parts = groupByContent(clusters, (cluster, addon) => {
    const { facts } = cluster;
    return JSON.stringify([
      addon.chart,
      namespaceOf(addon, cluster),
      chartText(addon, facts),
      objectText(addon, facts),
    ]);
  });
  const objects: KubernetesObject[] = [];
  const files: Record<string, string> = {};
  for (const { name, addon, cluster, selector } of parts) {
    const common = { addon, selector, namespace: namespaceOf(addon, cluster) };
    if (addon.chart) {
      const source = chartSource(addon, cluster.facts);
      objects.push(applicationSet(name, { ...common, application: addon.name, source }));
    }
    const text = objectText(addon, cluster.facts);
    if (text === undefined) continue;
    const path = `${repository.folder}/${name}`;
    const source = objectSource(name, cluster.facts, { ...repository, path });
    objects.push(applicationSet(`${name}-objects`, { ...common, application: `${addon.name}-objects`, source }));
    files[`${path}/Chart.yaml`] = yamlText({ apiVersion: "v2", name: `${name}-objects`, version: "1.0.0" });
    files[`${path}/templates/objects.yaml`] = text;
  }
  return { objects, files };
}

interface SetArgs {
  addon: AddonPlan;
  /** Name of its Applications, after the prefix with the cluster's name. */
  application: string;
  selector: ClusterSelector;
  /** Labels of its namespace, if Argo CD creates it. */
  namespace: Record<string, string> | undefined;
  source: Record<string, unknown>;
}

function applicationSet(name: string, { addon, application, selector, namespace, source }: SetArgs): KubernetesObject {
  return {
    apiVersion: "argoproj.io/v1alpha1",
    kind: "ApplicationSet",
    metadata: { name, namespace: engineNamespace, labels: { ...partOf } },
    spec: {
      goTemplate: true,
      goTemplateOptions: ["missingkey=error"],
      generators: [{ clusters: { selector } }],
      // A cluster that loses a label keeps its add-ons, and Argo CD cannot clean up a cluster that is being deleted.
      syncPolicy: { preserveResourcesOnDeletion: true },
      template: {
        metadata: { name: `{{ .name }}-${application}`, annotations: { ...serverSideDiff } },
        spec: {
          project: "default",
          source,
          destination: { name: "{{ .name }}", namespace: addon.namespace.name },
          syncPolicy: {
            automated: { prune: true, selfHeal: true },
            ...(namespace ? { managedNamespaceMetadata: { labels: namespace } } : {}),
            syncOptions: [...(namespace ? ["CreateNamespace=true"] : []), "ServerSideApply=true"],
            // Retries until the dependencies of the add-on exist.
            retry: { limit: -1, refresh: true, backoff: { duration: "15s", factor: 2, maxDuration: "2m" } },
          },
        },
      },
    },
  };
}

function namespaceOf({ namespace }: AddonPlan, { addons }: DownstreamPlatform): Record<string, string> | undefined {
  return namespace.podSecurity && namespacesOf(addons).find(({ name }) => name === namespace.name)?.labels;
}

function chartSource(addon: AddonPlan, facts: ClusterFacts): Record<string, unknown> {
  const { chart, name } = addon;
  if (!chart) throw new Error(`the add-on ${name} has no chart`);
  if (chart.manifests) {
    return { repoURL: chart.repository, targetRevision: `v${chart.version}`, path: chart.manifests.folder };
  }
  return {
    repoURL: isOci(chart) ? chart.repository.slice("oci://".length) : chart.repository,
    chart: chart.name,
    targetRevision: chart.version,
    helm: { releaseName: name, values: chartText(addon, facts), ...schemaOptions(chart) },
  };
}

function objectSource(
  name: string,
  { addresses }: ClusterFacts,
  { url, revision, path }: ObjectRepository & { path: string },
): Record<string, unknown> {
  const values = {
    name: inSet.name,
    endpoint: inSet.endpoint,
    pods: addresses.podSubnets.map((_, index) => inSet.pods(index)),
    ...Object.fromEntries(
      Object.entries(downstreamAnnotations)
        .filter(([key]) => key !== "dns" && (key !== "asn" || addresses.bgp))
        .map(([key, value]) => [key, `{{ ${annotation(value)} }}`]),
    ),
  };
  return {
    repoURL: url,
    targetRevision: revision,
    path,
    helm: { releaseName: `${name}-objects`, valuesObject: values },
  };
}

/** Returns the chart values as text, because templates can also produce numbers. */
function chartText({ template }: AddonPlan, facts: ClusterFacts): string {
  const text = textWith(inSet, [template?.values ?? {}], facts);
  return replacePlaceholders(text, (name) => `{{ ${annotation(downstreamAnnotations[name])} }}`);
}

/** Returns the options in a user's manifest, such as `Prune=false` for a volume. */
function syncOptionsOf({ metadata }: KubernetesObject): string[] {
  const options = metadata.annotations?.["argocd.argoproj.io/sync-options"];
  return options ? [String(options)] : [];
}

function objectText({ template }: AddonPlan, facts: ClusterFacts): string | undefined {
  const { objectsBefore = [], objects = [] } = template ?? {};
  const all = [
    ...objectsBefore.map((object) => inWave(object, -1)),
    ...objects.map((object) =>
      inWave(object, 1, ...(template?.isPrivate || template?.hasManifests ? syncOptionsOf(object) : [])),
    ),
  ];
  if (all.length === 0) return undefined;
  return replacePlaceholders(textWith(inChart, all, facts), (name) => `{{ .Values.${name} }}`);
}
