/** Common parts of the services that a management cluster runs for its downstream clusters. */

import { servicesNamespace } from "../../../../model/downstream-names.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";

const rbac = "rbac.authorization.k8s.io";

export function serviceAccount(name: string, namespace = servicesNamespace): KubernetesObject {
  return { apiVersion: "v1", kind: "ServiceAccount", metadata: { name, namespace } };
}

/** Returns a role and its binding to a service account. */
export function grant(
  metadata: { name: string; namespace: string },
  account: { name: string; namespace: string },
  rules: readonly object[],
): KubernetesObject[] {
  const roleRef = { apiGroup: rbac, kind: "Role", name: metadata.name };
  const subjects = [{ kind: "ServiceAccount", ...account }];
  return [
    { apiVersion: `${rbac}/v1`, kind: "Role", metadata, rules },
    { apiVersion: `${rbac}/v1`, kind: "RoleBinding", metadata, roleRef, subjects },
  ];
}

/** Returns the specification of a pod with one container, for the pod security level `restricted`. */
export function podSpec(container: Record<string, unknown>, rest: Record<string, unknown>): Record<string, unknown> {
  const user = { runAsNonRoot: true, runAsUser: 65_534, runAsGroup: 65_534, fsGroup: 65_534 };
  const resources = { requests: { cpu: "10m", memory: "64Mi" }, limits: { memory: "256Mi" } };
  const securityContext = { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } };
  return {
    securityContext: { ...user, seccompProfile: { type: "RuntimeDefault" } },
    containers: [{ resources, securityContext, ...container }],
    ...rest,
  };
}

/** Returns a Deployment with one pod. Pulumi does not wait for it, because it waits for a cluster. */
export function deployment(name: string, namespace: string, spec: Record<string, unknown>): KubernetesObject {
  const labels = { "app.kubernetes.io/name": name };
  const annotations = { "pulumi.com/skipAwait": "true", "reloader.stakater.com/auto": "true" };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace, annotations },
    spec: {
      replicas: 1,
      strategy: { type: "Recreate" },
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
    },
  };
}

/** Returns a job that runs every five minutes, and replaces one that still waits for its inputs. */
export function cronJob(name: string, namespace: string, pod: Record<string, unknown>): KubernetesObject {
  const template = { spec: { ...pod, restartPolicy: "OnFailure" } };
  return {
    apiVersion: "batch/v1",
    kind: "CronJob",
    metadata: { name, namespace },
    spec: {
      schedule: "*/5 * * * *",
      concurrencyPolicy: "Replace",
      successfulJobsHistoryLimit: 1,
      jobTemplate: { spec: { ttlSecondsAfterFinished: 600, template } },
    },
  };
}

/** Returns environment variables. Those without a value are left out. */
export function environment(values: Record<string, string | undefined>): { name: string; value: string }[] {
  return Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [{ name, value }]));
}

/** Allows outgoing connections in a namespace that the add-on network-policies does not know. */
export function allowEgress(namespace: string): KubernetesObject {
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name: `${namespace}-egress`, namespace },
    spec: { podSelector: {}, policyTypes: ["Egress"], egress: [{}] },
  };
}
