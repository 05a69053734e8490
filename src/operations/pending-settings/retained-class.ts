import type { KubernetesObject } from "../../model/facts.ts";
import type { Kubectl } from "../clients/kubectl.ts";
import { createMissing } from "../clients/write-objects.ts";

/**
 * Recreates a StorageClass with the reclaim policy `Retain`, because that field is immutable. The labels and
 * annotations are kept, so Argo CD or Helm still owns the class, and its next upgrade has no immutable field to change.
 * If the run ends between the deletion and the creation, that upgrade creates the class.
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
