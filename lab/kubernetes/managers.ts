/**
 * Field managers, as far as they show whether the Kubernetes provider, a controller or a user has written an object.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.32.0: provider/pkg/provider/provider.go (`fieldManagerName`).
 */
import type { KubernetesObject } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";

export const providerManager = "pulumi-kubernetes";

/** Objects that the lab's controllers create without an owner, by their keys in the store. */
const controllers: readonly [key: RegExp, manager: string][] = [
  [/^(Node|Replica|Setting|Volume)\.longhorn\.io\//, "longhorn-manager"],
  [/^(Pod\.|PodDisruptionBudget\.policy)\/[^/]+\/instance-manager-/, "longhorn-manager"],
  [/^Deployment\.apps\/[^/]+\/rook-ceph-[a-z]+-\d+$/, "rook"],
  [/^Driver\.csi\.ceph\.io\//, "rook"],
  [/^Service\.\/[^/]+\/cilium-gateway-/, "cilium-operator-generic"],
  [/^(ClusterSummary\.|SveltosCluster\.[^/]+\/mgmt\/mgmt$|Service\.\/[^/]+\/capsule-proxy$)/, "manager"],
];

export function noteProvider(api: ClusterApi, object: KubernetesObject): void {
  api.state.byProvider = { ...api.state.byProvider, [api.keyFor(object)]: true };
}

export function withManagers(api: ClusterApi, object: KubernetesObject): KubernetesObject {
  const key = api.keyFor(object);
  const other = controllers.find(([pattern]) => pattern.test(key))?.[1] ?? "kubectl";
  const provider = api.state.byProvider?.[key] ? providerManager : undefined;
  const managedFields = [{ manager: provider ?? other, operation: "Update" }];
  return { ...object, metadata: { managedFields, ...object.metadata } };
}
