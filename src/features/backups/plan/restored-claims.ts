import type { AddonPlan, KubernetesObject } from "../../../addons/addon.ts";
import { annotated } from "../../../model/annotated.ts";
import type { BackupItem } from "../operations/data/types.ts";

/**
 * Allows Pulumi to adopt the PVCs that a restore creates. If a class binds its volumes at the first pod, the provider waits
 * until a new PVC is pending, but a restored one is bound.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.32.0: provider/pkg/await/awaiters.go.
 */
export function withRestoredClaims(addons: AddonPlan[], items: readonly BackupItem[]): AddonPlan[] {
  const volumes = items.filter(({ kind }) => kind === "volume");
  const adoptable = (object: KubernetesObject): KubernetesObject => {
    const { kind, metadata } = object;
    const isListed = volumes.some(({ namespace, name }) => namespace === metadata.namespace && name === metadata.name);
    return kind === "PersistentVolumeClaim" && isListed
      ? annotated(object, { "pulumi.com/skipAwait": "true" })
      : object;
  };
  return addons.map((addon) => (addon.fromGit ? addon : { ...addon, objects: addon.objects.map(adoptable) }));
}
