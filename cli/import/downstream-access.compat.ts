/** Keeps the defaults with which an earlier release has created downstream clusters. The current ones replace machines. */
import { isDeepStrictEqual } from "node:util";
import { hasPlainValue, pushOf } from "../../components/downstream-clusters/services/secrets.ts";
import { deployedAccess } from "../../machines/proxmox/cluster-api-access.compat.ts";
import { withAccess } from "../../machines/proxmox/cluster-api-access.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import type { ClusterPlan } from "../../stacks/plan/plan.ts";

/**
 * Returns the names and labels of the credentials that record such defaults; empty if the current ones apply.
 * @throws Error if Kubernetes does not answer
 */
export async function formerCredentials(
  read: () => Promise<KubernetesObject[]>,
  plan: ClusterPlan,
): Promise<KubernetesObject[]> {
  const { downstream } = plan.config;
  if (!downstream?.proxmox) return [];
  const secrets = await read();
  const found = secrets.flatMap(({ metadata: { name, namespace = "", labels } }) =>
    namespace in downstream.clusters && name === `${namespace}-proxmox`
      ? { apiVersion: "v1", kind: "Secret", metadata: { name, labels } }
      : [],
  );
  const access = deployedAccess(found);
  const isSame = isDeepStrictEqual(withAccess(downstream, plan.shared, access), withAccess(downstream, plan.shared));
  // The check before a renaming also reads the record.
  const isRenamed = access?.hasMachineNames && downstream.proxmox.controlPlaneNames === "vm";
  return isSame && !isRenamed ? [] : found;
}

/**
 * Returns the PushSecrets with which add-ons have got a secret of the stack unchanged. Without them, a recreated cluster
 * would get a derived key, which does not open its backups.
 * @throws Error if Kubernetes does not answer
 */
export async function formerPushes(
  read: () => Promise<KubernetesObject[]>,
  { downstream }: ClusterPlan,
): Promise<KubernetesObject[]> {
  const derived = downstream?.stackSecrets.filter(({ isDerived }) => isDerived) ?? [];
  const live = derived.length > 0 ? await read() : [];
  const pushes = new Set(derived.flatMap(({ cluster, secret }) => pushOf(live, cluster, secret) ?? []));
  return [...pushes]
    .filter((push) => hasPlainValue(push))
    .map(({ apiVersion, kind, metadata: { name }, spec }) => ({ apiVersion, kind, metadata: { name }, spec }));
}
