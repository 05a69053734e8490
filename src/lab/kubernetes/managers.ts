/**
 * Field managers, as far as they show whether the Kubernetes provider, a controller or a user has written an object.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.32.0: provider/pkg/provider/provider.go (`fieldManagerName`).
 */
import { isDeepStrictEqual } from "node:util";
import { mergeValues } from "../../addons/merge.ts";
import { isRecord, type Properties } from "../protocol/properties.ts";
import type { KubernetesObject } from "../talos/interface.ts";
import { type ClusterApi, withoutSecrets } from "./api.ts";
import { lastApplied } from "./user-pods.ts";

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

/** Returns the fields of the provider's last write that it still manages. A manager that changes a field takes it over. */
export function managedFields(live: KubernetesObject, inputs: Properties): Properties {
  return unchanged(withoutSecrets(inputs as KubernetesObject), live);
}

function unchanged(written: Properties, live: Properties): Properties {
  const entries = Object.entries(written).flatMap(([key, value]) => {
    const found = live[key];
    if (isRecord(value) && isRecord(found)) return [[key, unchanged(value, found)]];
    // The lab's controllers add defaults to the items of lists.
    return Array.isArray(value) || isDeepStrictEqual(value, found) ? [[key, value]] : [];
  });
  return Object.fromEntries(entries);
}

/**
 * Before an update, the provider takes over the fields of all managers whose names begin with `kubectl`, so the update
 * deletes those that the resource lacks. Returns these fields.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.34.2: provider/pkg/await/await.go (`fixCSAFieldManagers`).
 */
export function takeOverKubectl(api: ClusterApi, live: KubernetesObject): Properties {
  const record = live.metadata.annotations?.[lastApplied];
  const applied = record && mergeValues(JSON.parse(record), { metadata: { annotations: { [lastApplied]: record } } });
  return mergeValues(applied || {}, api.takeFromKubectl(live) ?? {});
}
