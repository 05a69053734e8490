import { gunzipSync, gzipSync } from "node:zlib";
import { isRecord } from "../protocol/properties.ts";
import { decode, encode } from "../talos/client-credentials.ts";
import type { KubernetesObject } from "../talos/interface.ts";

/** A revision of a release in Helm's format. */
export interface HelmRecord {
  /** Name of the Secret. */
  name: string;
  revision: number;
  status: string;
  chart: Record<string, string>;
  /** Field manager that has created it. */
  manager?: string;
  /** Values that the client has passed. @default none */
  values?: Record<string, unknown>;
  /** Objects of the chart as YAML. A stored lab can lack them. */
  manifest?: string;
}

export const recordType = "helm.sh/release.v1";

/**
 * Returns the Secret with a revision. Helm reads the text in `release`; the labels are only used to find it. Source:
 * github.com/helm/helm v3.18.6, pkg/storage/driver/secrets.go and util.go: JSON, gzip, base64, plus the base64 of every
 * Secret.
 * @param manager field manager of the client
 */
export function recordOf(
  release: { name: string; namespace: string } & Pick<HelmRecord, "values" | "manifest">,
  chart: Record<string, string>,
  revision: number,
  status: string,
  manager = "pulumi-kubernetes",
): KubernetesObject {
  const { name, namespace, values: config, manifest } = release;
  const metadata = { name: chart.chart, ...chart };
  const content = { name, namespace, version: revision, info: { status }, chart: { metadata }, config, manifest };
  return {
    apiVersion: "v1",
    kind: "Secret",
    type: recordType,
    metadata: {
      name: `sh.helm.release.v1.${name}.v${revision}`,
      namespace,
      labels: { owner: "helm", name, status, version: String(revision) },
      managedFields: [{ manager, operation: "Update" }],
    },
    data: { release: encode(gzipSync(JSON.stringify(content)).toString("base64")) },
  };
}

export function readRecord({ metadata, data }: KubernetesObject): HelmRecord {
  const inner = decode(isRecord(data) ? String(data.release) : "");
  const content = JSON.parse(gunzipSync(Buffer.from(inner, "base64")).toString("utf8"));
  const { name: _, ...chart } = content.chart.metadata;
  return {
    name: metadata.name,
    revision: content.version,
    status: content.info.status,
    chart,
    ...(content.config && { values: content.config }),
    ...(content.manifest && { manifest: content.manifest }),
    manager: (metadata.managedFields as { manager: string }[] | undefined)?.[0]?.manager,
  };
}
