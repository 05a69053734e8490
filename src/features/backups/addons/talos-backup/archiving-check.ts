/**
 * The part of the job `backup-ping` that asks CloudNativePG whether databases archive their WAL. The bucket cannot show
 * that, because an idle database writes no WAL.
 * Source: github.com/cloudnative-pg/cloudnative-pg: api/v1/cluster_types.go (`ConditionContinuousArchiving`).
 */

import type { KubernetesObject, Values } from "../../../../addons/addon.ts";
import { mergeValues } from "../../../../addons/merge.ts";
import { shellScript } from "../../../../addons/shell-script.ts";
import type { DefaultsFacts } from "../../../../model/defaults/defaults.ts";
import { imageOf } from "../../../../model/defaults/images.ts";
import { container } from "./snapshot-job.ts";

export interface WatchedDatabase {
  namespace: string;
  name: string;
  /** Its downstream cluster. @default the cluster of the job */
  cluster?: string;
}

type JobSpec = { jobTemplate: { spec: { template: { spec: { initContainers: Values[]; volumes: Values[] } } } } };

const rbac = "rbac.authorization.k8s.io";

/** Returns the job with the check, and its permissions. Only the container of the check gets a token. */
export function withArchivingCheck(
  job: KubernetesObject,
  databases: readonly WatchedDatabase[],
  facts: DefaultsFacts,
): KubernetesObject[] {
  if (databases.length === 0) return [job];
  const lines = databases.map(({ namespace, name, cluster = "" }) => `${namespace} ${name} ${cluster}`.trim());
  const { envFrom: _, ...settings } = container({ HOME: "/tmp", DATABASES: lines.join("\n") });
  const check = {
    name: "archiving",
    image: imageOf("kubectl", facts),
    command: ["sh", "-c", shellScript(new URL("./check-archiving.sh", import.meta.url))],
    workingDir: "/tmp",
    ...settings,
    volumeMounts: [
      { name: "archiving", mountPath: "/tmp" },
      { name: "token", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount", readOnly: true },
    ],
  };
  const sources = [{ serviceAccountToken: { path: "token" } }, { configMap: { name: "kube-root-ca.crt" } }];
  const { initContainers, volumes } = (job.spec as JobSpec).jobTemplate.spec.template.spec;
  const pod = {
    serviceAccountName: job.metadata.name,
    initContainers: [...initContainers, check],
    volumes: [
      ...volumes,
      { name: "archiving", emptyDir: { medium: "Memory" } },
      { name: "token", projected: { sources } },
    ],
  };
  const spec = mergeValues(job.spec as Values, { jobTemplate: { spec: { template: { spec: pod } } } });
  return [...permissions(job, databases), { ...job, spec }];
}

/** Uses a ClusterRole, because the namespaces of databases and clusters can be created later. */
function permissions(
  { metadata: { name, namespace } }: KubernetesObject,
  databases: readonly WatchedDatabase[],
): KubernetesObject[] {
  // A rule without names would allow all objects.
  const rule = (group: string, type: string, names: string[]): Values[] =>
    names.length > 0
      ? [{ apiGroups: [group], resources: [type], resourceNames: [...new Set(names)], verbs: ["get"] }]
      : [];
  const own = databases.flatMap((each) => (each.cluster ? [] : each.name));
  const kubeconfigs = databases.flatMap(({ cluster }) => (cluster ? `${cluster}-kubeconfig` : []));
  const rules = [...rule("postgresql.cnpg.io", "clusters", own), ...rule("", "secrets", kubeconfigs)];
  const metadata = { name: `orrery-${name}` };
  const roleRef = { apiGroup: rbac, kind: "ClusterRole", ...metadata };
  const subjects = [{ kind: "ServiceAccount", name, namespace }];
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace } },
    { apiVersion: `${rbac}/v1`, kind: "ClusterRole", metadata, rules },
    { apiVersion: `${rbac}/v1`, kind: "ClusterRoleBinding", metadata, roleRef, subjects },
  ];
}
