import type { KubernetesObject } from "../../model/facts.ts";
import type { Kubectl } from "../clients/kubectl.ts";
import { createMissing } from "../clients/write-objects.ts";

/**
 * Replaces a storage class, because its reclaim policy is immutable. It keeps the marks of Argo CD or Helm, whose upgrade
 * then has nothing immutable to change. If the run ends between the two requests, that upgrade creates the class.
 */
export async function recreateWithRetain(live: Pick<KubernetesObject, "metadata">, kubectl: Kubectl): Promise<void> {
  const { name, labels, annotations } = live.metadata;
  await kubectl("delete", "storageclasses", name, "--ignore-not-found");
  await createMissing(kubectl, {
    ...live,
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name, labels, annotations },
    reclaimPolicy: "Retain",
  });
}
