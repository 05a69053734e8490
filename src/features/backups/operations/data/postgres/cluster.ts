/**
 * The objects of a CloudNativePG database in Kubernetes.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.0: api/v1/cluster_types.go, pkg/utils/labels_annotations.go.
 */
import type { KubernetesObject } from "../../../../../model/facts.ts";
import type { KubeconfigText } from "../../../../../model/kubeconfig.ts";
import { explained } from "../../../../../model/message.ts";
import { failedWith } from "../../../../../operations/clients/errors.ts";
import { type Kubectl, listObjects, readObject } from "../../../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../../../operations/clients/live-cluster.ts";
import { mergeInto } from "../../../../../operations/clients/write-objects.ts";
import type { Incarnation } from "../folders.ts";
import type { BackupItem, DataContext } from "../types.ts";
import { type ObjectStore, storeKeys, type Variable } from "./barman.ts";

export const apiVersion = "postgresql.cnpg.io/v1";
export const clusterType = "clusters.postgresql.cnpg.io";
export const pluginName = "barman-cloud.cloudnative-pg.io";

interface Plugin {
  name: string;
  enabled?: boolean;
  isWALArchiver?: boolean;
  parameters?: Record<string, string>;
}

export type Place = Pick<BackupItem, "namespace" | "name">;

export interface Database extends KubernetesObject {
  metadata: KubernetesObject["metadata"] &
    Incarnation["metadata"] & { deletionTimestamp?: string; managedFields?: { subresource?: string }[] };
  spec: {
    bootstrap?: Record<
      string,
      { database?: string; owner?: string; secret?: { name: string }; source?: string; recoveryTarget?: object }
    >;
    backup?: { barmanObjectStore?: ObjectStore; retentionPolicy?: string };
    plugins?: Plugin[];
    externalClusters?: object[];
    env?: Variable[];
    postgresql?: { parameters?: Record<string, string> };
    imageCatalogRef?: { kind: string; name: string };
    [field: string]: unknown;
  };
  status?: {
    phase?: string;
    phaseReason?: string;
    readyInstances?: number;
    currentPrimary?: string;
    conditions?: { reason?: string; message?: string }[];
  };
}

export function databaseId({ namespace, name }: Place): string {
  return `database ${namespace}/${name}`;
}

/** Returns undefined if the database or CloudNativePG does not exist. */
export async function readDatabase({ namespace, name }: Place, kubectl: Kubectl): Promise<Database | undefined> {
  try {
    return await readObject(kubectl, clusterType, name, "--namespace", namespace, "--show-managed-fields");
  } catch (error) {
    // kubectl also reports a missing type if it could not read the list of types.
    const isMissing = failedWith(error, "missing-type");
    if (isMissing && !(await readObject(kubectl, "customresourcedefinitions", clusterType))) return undefined;
    throw error;
  }
}

export async function hasDatabase(place: Place, kubeconfig: KubeconfigText): Promise<boolean> {
  const purpose = `cannot check whether ${databaseId(place)} exists`;
  return (await explained(purpose, readDatabase(place, LiveCluster.at(kubeconfig).kubectl))) !== undefined;
}

/** Applies a JSON merge patch. */
export function patchDatabase({ namespace, name }: Place, kubectl: Kubectl, patch: object): Promise<void> {
  return mergeInto(kubectl, [clusterType, name, "--namespace", namespace], patch);
}

/** Returns the pods or the PVCs of a database. @param labels further requirements of the selector */
export function partsOf<T = KubernetesObject>(
  { namespace, name }: Place,
  kubectl: Kubectl,
  type: string,
  ...labels: string[]
): Promise<T[]> {
  const selector = [`cnpg.io/cluster=${name}`, ...labels].join(",");
  return listObjects(kubectl, type, "--namespace", namespace, "--selector", selector);
}

/** Runs statements on the primary, each in its own transaction, and returns the lines of their results. */
export async function query(
  { metadata, status }: Database,
  kubectl: Kubectl,
  ...statements: string[]
): Promise<string[]> {
  const pod = [status?.currentPrimary ?? "", "--namespace", metadata.namespace ?? "", "--container", "postgres"];
  const psql = ["psql", "--no-align", "--tuples-only", ...statements.map((statement) => `--command=${statement}`)];
  return (await kubectl("exec", ...pod, "--", ...psql)).trim().split("\n");
}

/** Also the name of its ObjectStore. */
export function accessSecretName({ name }: Pick<Place, "name">): string {
  return `${name}-orrery-barman`;
}

export function accessSecret(place: Place, { access }: DataContext): KubernetesObject {
  const { accessKeyId, secretAccessKey } = access;
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: accessSecretName(place), namespace: place.namespace, labels: { "cnpg.io/reload": "true" } },
    stringData: { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey, ...storeKeys(access) },
  };
}

/** Returns the plugins of a database that Orrery has not set. */
export function otherPlugins({ metadata, spec }: Database): Plugin[] {
  return (spec.plugins ?? []).filter(({ parameters }) => parameters?.barmanObjectName !== accessSecretName(metadata));
}

/** Returns whether the manifest of a database archives its WAL to another place. PostgreSQL only has one archive. */
export function hasOwnArchive(live: Database): boolean {
  const store = live.spec.backup?.barmanObjectStore;
  if (store && store.s3Credentials?.accessKeyId?.name !== accessSecretName(live.metadata)) return true;
  // The Barman Cloud plugin also archives without `isWALArchiver`.
  return otherPlugins(live).some(
    ({ enabled, isWALArchiver, parameters }) => enabled !== false && (isWALArchiver || parameters?.barmanObjectName),
  );
}
