/** Manifests that projects on GitHub publish: the custom resource definitions that the catalogue lists. */
import { stringify } from "yaml";
import { manifestsUrl } from "../../addons/charts/archive.ts";
import { chartSources, definitionsOf } from "../kubernetes/charts.ts";
import { pluralOf } from "../kubernetes/kinds.ts";
import type { KubernetesObject } from "../talos/interface.ts";

/** Returns the manifests of a release at a URL; undefined for other URLs. */
export function releasedManifests(url: string): string | undefined {
  const source = chartSources().find(({ chart }) => {
    const [start, end] = chart ? (manifestsUrl({ ...chart, version: " " })?.split(" ") ?? []) : [];
    return start !== undefined && end !== undefined && url.startsWith(start) && url.endsWith(end);
  });
  const manifests = source && manifestsOf(source).map((object) => stringify(object));
  return manifests?.join("---\n");
}

/** Returns the files of a folder in a project's Git repository; undefined for other repositories. */
export function publishedFiles(repository: string, folder: string): ReadonlyMap<string, string> | undefined {
  const source = chartSources().find(({ chart }) => chart?.manifests && chart.repository === repository);
  if (!source) return undefined;
  if (source.chart?.manifests?.folder !== folder) return new Map();
  return new Map(manifestsOf(source).map((object) => [`${folder}/${object.metadata.name}.yaml`, stringify(object)]));
}

function manifestsOf(source: ReturnType<typeof chartSources>[number]): KubernetesObject[] {
  return Object.entries(definitionsOf(source)).map(([key, namespaced]) => {
    const [group, version, kind = ""] = key.split("/");
    return {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: `${pluralOf(kind)}.${group}` },
      spec: {
        group,
        names: { kind, plural: pluralOf(kind) },
        scope: namespaced ? "Namespaced" : "Cluster",
        versions: [{ name: version, served: true, storage: true }],
      },
    };
  });
}
