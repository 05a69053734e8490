/**
 * Whether Barman reaches its bucket, in the image of a database or in the sidecar of its plugin.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.0: pkg/management/postgres/archiver/archiver.go,
 * internal/controller/cluster_controller.go; github.com/cloudnative-pg/plugin-barman-cloud, v0.13.0:
 * internal/cnpgi/common/wal.go; github.com/cloudnative-pg/postgres-containers: README.md (only `system` images have Barman).
 */
import { bucketOf, type LabBucket } from "../s3/buckets.ts";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";

declare module "../world/state.ts" {
  interface WorldParts {
    /** How the S3 server treats the pods. Orrery's own requests are not affected. */
    s3Server: { privateAuthority?: boolean; objectLock?: boolean };
  }
}

interface Archive {
  method: "plugin" | "barmanObjectStore";
  bucket: LabBucket;
  folder: string;
}

const pluginName = "barman-cloud.cloudnative-pg.io";

/** Returns whether the operator stops managing a database, because it does not find a plugin. */
export function lacksPlugin(api: ClusterApi, { spec }: KubernetesObject): boolean {
  const used = [...(spec.plugins ?? []), ...(spec.externalClusters ?? []).map(({ plugin }: Yaml) => plugin)];
  if (!used.some((each) => each?.name === pluginName)) return false;
  const runs = (key: string): boolean => key.endsWith("/cloudnative-pg-barman") && api.runs(key);
  const hasService = api.all("services").some(({ metadata }) => metadata.labels?.["cnpg.io/pluginName"] === pluginName);
  return !hasService && !Object.keys(api.state.workloads).some(runs);
}

/**
 * Returns the archive of a database, or why Barman fails; undefined if it has none.
 * @param source an entry of `externalClusters`. @default the database's own archive
 */
export function archiveOf(api: ClusterApi, database: KubernetesObject, source?: Yaml): Archive | string | undefined {
  const { metadata, spec } = database;
  const plugin = source ? source.plugin : spec.plugins?.find(({ name }: Yaml) => name === pluginName);
  const builtIn = (source ?? spec.backup)?.barmanObjectStore;
  if (!plugin && !builtIn) return undefined;
  if (plugin && lacksPlugin(api, database)) return `wal archive plugin is not available: ${pluginName}`;
  if (!plugin && /-(standard|minimal)-/.test(spec.imageName ?? ""))
    return 'exec: "barman-cloud-wal-archive": executable file not found in $PATH';
  const { barmanObjectName = "", serverName = metadata.name } = plugin?.parameters ?? builtIn ?? {};
  const object = plugin && api.get("barmancloud.cnpg.io/v1", "ObjectStore", barmanObjectName, metadata.namespace);
  const store = plugin ? object?.spec.configuration : builtIn;
  if (!store) return `objectstores.barmancloud.cnpg.io "${barmanObjectName}" not found`;
  const secretOf = (selector: Yaml) => api.get("v1", "Secret", selector?.name ?? "", metadata.namespace);
  if (!secretOf(store.s3Credentials?.accessKeyId)) return "cache miss";
  const { privateAuthority, objectLock } = api.world.state.parts.s3Server ?? {};
  const variables = [...(spec.env ?? []), ...(object?.spec.instanceSidecarConfiguration?.env ?? [])];
  const checksums = variables.find(({ name }) => name === "AWS_REQUEST_CHECKSUM_CALCULATION")?.value;
  const isUntrusted = privateAuthority && !(secretOf(store.endpointCA)?.data as Yaml)?.[store.endpointCA?.key];
  if (isUntrusted || (objectLock && !source && checksums === "when_required"))
    return "unexpected failure invoking barman-cloud-wal-archive: exit status 4";
  const [, bucket = "", ...path] = String(store.destinationPath).split("/").filter(Boolean);
  const folder = [...path, serverName].join("/");
  return { method: plugin ? "plugin" : "barmanObjectStore", bucket: bucketOf(api.world, bucket), folder };
}
