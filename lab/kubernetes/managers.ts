/**
 * Field managers, as far as they show whether the Kubernetes provider has written an object.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.32.0: provider/pkg/provider/provider.go (`fieldManagerName`).
 */
import type { KubernetesObject } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";

export const providerManager = "pulumi-kubernetes";

export function noteProvider(api: ClusterApi, object: KubernetesObject): void {
  api.state.byProvider = { ...api.state.byProvider, [api.keyFor(object)]: true };
}

export function withManagers(api: ClusterApi, object: KubernetesObject): KubernetesObject {
  const isByProvider = api.state.byProvider?.[api.keyFor(object)];
  const managedFields = [{ manager: isByProvider ? providerManager : "kubectl", operation: "Update" }];
  return { ...object, metadata: { managedFields, ...object.metadata } };
}
