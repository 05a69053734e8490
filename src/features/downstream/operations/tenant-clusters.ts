/** Takes clusters away from Crossplane, and deletes its objects without deleting machines. */

import type { KubernetesObject } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { explained } from "../../../model/message.ts";
import { listObjects, listType } from "../../../operations/clients/kubectl.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { patchObject } from "../../../operations/clients/write-objects.ts";
import { waitUntil } from "../../../util/wait.ts";
import { platformGroup } from "../plan/object-names.ts";

export const tenantType = `tenantclusters.${platformGroup}`;
const wrappers = "objects.kubernetes.m.crossplane.io";

/** Waits until an object without dependents is deleted. */
const deletionFlags = ["--ignore-not-found", "--cascade=foreground", "--timeout=50s"];

/** Timeout for Crossplane to give up a cluster, in seconds. */
const releaseSeconds = 300;

/** Sets whether Crossplane only observes the objects of a `TenantCluster`. Returns false if it does not exist. */
export function setKeep(cluster: string, wanted: boolean, kubeconfig: KubeconfigText): Promise<boolean> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  return patchObject(kubectl, { type: tenantType, name: cluster, namespace: cluster }, { spec: { keep: wanted } });
}

interface Wrapper {
  metadata: { name: string; labels?: Record<string, string> };
  spec: { managementPolicies?: string[] };
}

/** Waits until Crossplane only observes the objects of a `TenantCluster`. @throws Error after a timeout */
export async function waitUntilReleased(cluster: string, kubeconfig: KubeconfigText): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const wait = async (): Promise<void> => {
    const managed = await waitUntil(async () => {
      const objects = await listObjects<Wrapper>(kubectl, wrappers, "--namespace", cluster);
      return objects
        .filter(({ metadata }) => metadata.labels?.["crossplane.io/composite"] === cluster)
        .filter(({ spec }) => spec.managementPolicies?.join() !== "Observe")
        .map(({ metadata }) => metadata.name);
    }, releaseSeconds);
    if (managed.length === 0) return;
    throw new Error(`Crossplane still manages the cluster after ${releaseSeconds} seconds; nothing was deleted`);
  };
  await explained(`TenantCluster ${cluster}`, wait());
}

/** Deletes a `TenantCluster`. Call {@link waitUntilReleased} first to keep its cluster. */
export async function deleteTenant(cluster: string, kubeconfig: KubeconfigText): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const deletion = kubectl("delete", tenantType, cluster, "--namespace", cluster, ...deletionFlags);
  await explained(`the TenantCluster ${cluster} was not deleted`, deletion);
}

/** Deletes the definition of a composite resource. @throws Error if objects of its kind exist */
export async function deleteDefinition(definition: string, kubeconfig: KubeconfigText): Promise<void> {
  const { kubectl } = LiveCluster.at(kubeconfig);
  const remove = async (): Promise<void> => {
    const objects = await listType<KubernetesObject>(kubectl, definition);
    // Crossplane would delete them with their definition.
    if (objects.length > 0) {
      const names = objects.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`).sort();
      throw new Error(
        `${names.join(", ")} would also be deleted; delete them first, or set downstream.crossplane to true`,
      );
    }
    const type = "compositeresourcedefinitions.apiextensions.crossplane.io";
    await kubectl("delete", type, definition, ...deletionFlags);
  };
  await explained(`the definition ${definition} was not deleted`, remove());
}
