/** Small charts for a `PlatformService`, and their repository. */
import { join } from "node:path";
import { writeAtomically } from "../../../../machines/tools/write-atomically.ts";
import type { Servers } from "../servers.ts";
import { serveFiles } from "./sveltos.ts";

export interface ChartRepository {
  address: string;
  /** Adds a chart with one template. */
  publish(chart: { name: string; version: string }, template: string): void;
}

/** Kubernetes refuses its object if the value `key` has a space. */
export const shopTemplate = `apiVersion: v1
kind: ConfigMap
metadata: { name: shop }
data:
  {{ .Values.key | default "values" }}: {{ toJson .Values | quote }}
  version: {{ .Chart.Version }}`;

const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
const definition = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "clusters.postgresql.cnpg.io" },
  spec: {
    group: "postgresql.cnpg.io",
    scope: "Namespaced",
    names: { kind: "Cluster", plural: "clusters" },
    versions: [{ name: "v1", served: true, storage: true, schema }],
  },
};

/** Stands in for CloudNativePG. */
export const operatorTemplate: string = JSON.stringify(definition);

/** Only has the objects that Orrery adds to the chart. */
export const zitadelTemplate = "{{ range .Values.extraManifests }}\n---\n{{ tpl (toYaml .) $ }}\n{{ end }}";

export async function serveCharts(servers: Servers): Promise<ChartRepository> {
  const repository = await serveFiles(servers);
  return {
    address: repository.address,
    publish({ name, version }, text): void {
      const folder = join(servers.folder, name);
      writeAtomically(join(folder, "Chart.yaml"), JSON.stringify({ apiVersion: "v2", name, version }));
      writeAtomically(join(folder, "templates/objects.yaml"), text);
      servers.run(["helm", "package", folder, "--destination", repository.folder]);
      servers.run(["helm", "repo", "index", repository.folder]);
    },
  };
}
