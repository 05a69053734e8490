/**
 * The objects that recreate a database. CloudNativePG keeps a Secret that exists, so applications keep their passwords and the
 * certificate authority that they trust.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.0: internal/controller/cluster_create.go, cluster_pki.go.
 */
import { valueAt } from "../../../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../../../model/facts.ts";
import { type Kubectl, readObject } from "../../../../../operations/clients/kubectl.ts";
import { chartSecretsOf } from "../chart-secrets.ts";
import { releaseOf } from "../flux.ts";
import { manifestOf } from "../folders.ts";
import { type Database, otherPlugins } from "./cluster.ts";

/** Fields with the names of objects without which the pods do not start, or users cannot log in. */
const references: Record<string, string> = {
  secrets: `bootstrap.*.secret.name superuserSecret.name managed.roles.*.passwordSecret.name imagePullSecrets.*.name
    certificates.serverCASecret certificates.serverTLSSecret certificates.clientCASecret certificates.replicationTLSSecret
    env.*.valueFrom.secretKeyRef.name envFrom.*.secretRef.name projectedVolumeTemplate.sources.*.secret.name
    postgresql.ldap.bindSearchAuth.bindPassword.name`,
  configmaps: `env.*.valueFrom.configMapKeyRef.name envFrom.*.configMapRef.name
    projectedVolumeTemplate.sources.*.configMap.name`,
  serviceaccounts: "serviceAccountName",
};

export function generatedSecrets(database: string): string[] {
  return ["app", "superuser", "ca"].map((suffix) => `${database}-${suffix}`);
}

/** Returns the objects in the order of their creation. The database is the last one. */
export async function objectsOf(live: Database, kubectl: Kubectl): Promise<KubernetesObject[]> {
  const { name, namespace = "", managedFields = [] } = live.metadata;
  const { imageCatalogRef: catalog } = live.spec;
  const places = [
    ["namespaces", namespace],
    ...(catalog ? [[`${catalog.kind.toLowerCase()}s.postgresql.cnpg.io`, catalog.name]] : []),
    ...Object.entries(references).map(([type, paths]) => {
      const names = paths.split(/\s+/).flatMap((path) => namesAt(live.spec, path.split(".")));
      return [type, ...new Set([...(type === "secrets" ? generatedSecrets(name) : []), ...names])];
    }),
  ];
  const read = async (place: string[]): Promise<KubernetesObject[]> => {
    const found = await readObject<KubernetesObject>(kubectl, ...place, "--namespace", namespace);
    return found ? ((found.items as KubernetesObject[] | undefined) ?? [found]) : [];
  };
  const others = await Promise.all(places.filter(({ length }) => length > 1).map(read));
  const database = manifestOf(structuredClone(live)) as Database;
  database.metadata.managedFields = managedFields.filter(({ subresource }) => !subresource);
  // A restored database must start, and must not write to this folder.
  delete database.metadata.annotations?.["cnpg.io/hibernation"];
  delete database.metadata.annotations?.["cnpg.io/fencedInstances"];
  delete database.spec.backup?.barmanObjectStore;
  const plugins = otherPlugins(live);
  database.spec.plugins = plugins.length > 0 ? plugins : undefined;
  const own = others.flat().map(manifestOf);
  const ofChart = releaseOf(live) ? await chartSecretsOf(live, kubectl) : [];
  const isNew = (secret: KubernetesObject): boolean =>
    !own.some(({ kind, metadata }) => kind === secret.kind && metadata.name === secret.metadata.name);
  return [...own, ...ofChart.filter(isNew), database];
}

/** @param path `*` stands for all entries */
function namesAt(value: unknown, [key, ...rest]: string[]): string[] {
  if (key === undefined) return typeof value === "string" && value !== "" ? [value] : [];
  const children = key === "*" ? Object.values(value ?? {}) : [valueAt(value, [key])];
  return children.flatMap((child) => namesAt(child, rest));
}
