import type * as pulumi from "@pulumi/pulumi";
import { catalogue } from "../../catalogue/index.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { deleteStorageClasses } from "../../operations/addons/volumes.ts";
import { kubeconfigFor, refusalHook, type Step } from "../../operations/hooks/guard-hooks.ts";
import { readVolumes } from "../../operations/observed/storage/claimed-volumes.ts";
import { isInPool, removedPools } from "../plan/ceph-pool-values.ts";
import { classChanges } from "../plan/chart-classes.ts";
import { describeLoss, partialDeletionHint } from "../plan/lost-volumes.ts";
import { releaseIn } from "./release-inputs.ts";

/**
 * Deletes storage classes that a chart changes, so that Helm recreates them, because storage classes are immutable.
 * Existing volumes do not depend on their class.
 * Source: github.com/kubernetes/kubernetes, pkg/apis/storage/validation/validation.go, `ValidateStorageClassUpdate`.
 * @throws Error with the output of kubectl
 */
export async function removeChangedClasses(
  addon: string,
  before: unknown,
  after: unknown,
  kubeconfig: KubeconfigText,
): Promise<void> {
  const { changed } = classChanges(before, after);
  if (changed.length > 0) await deleteStorageClasses(addon, changed, kubeconfig);
}

/**
 * Creates a `beforeUpdate` hook that refuses to remove a Ceph pool that has volumes. Rook would mark the pool for
 * deletion, which cannot be undone, and wait until its volumes are deleted.
 * Source: github.com/rook/rook, v1.19.10: pkg/operator/ceph/pool/controller.go.
 */
export function usedPoolsHook(name: string, kubeconfig: pulumi.Output<string>): pulumi.ResourceHook {
  const configuration = kubeconfigFor(kubeconfig);
  const problemOf = async (step: Step): Promise<string | undefined> => {
    const { oldInputs, newInputs } = step;
    const [before, after] = [releaseIn(oldInputs), releaseIn(newInputs)];
    if (!catalogue().find((addon) => addon.name === after.name)?.poolPerClass) return undefined;
    const removed = removedPools(before.values, after.values);
    const config = removed.length > 0 ? await configuration(step) : undefined;
    if (config === undefined) return undefined;
    const change = `cannot remove ${[...new Set(removed.map((pool) => pool.name))].join(" and ")} from add-on ${after.name}`;
    const volumes = await readVolumes(config, change);
    const lost = volumes.filter((volume) => removed.some((pool) => isInPool(volume, pool)));
    // For a volume without a PVC, advise the policy Delete: deleting its PersistentVolume would leave its image in the
    // pool.
    const retained = lost.every(({ isBound }) => isBound)
      ? ""
      : "; a retained volume has no claim left, and is erased if you set its reclaim policy to Delete";
    return lost.length > 0 ? `${change}: ${describeLoss(lost)}; ${partialDeletionHint}${retained}` : undefined;
  };
  return refusalHook("used-pools", name, problemOf, "preflight");
}
