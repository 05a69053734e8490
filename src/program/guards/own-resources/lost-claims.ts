/** Refuses the steps of a user's resources that delete bound PVCs. */
import * as pulumi from "@pulumi/pulumi";
import { claimDeletionSteps, describeLoss, partialDeletionHint } from "../../../addons/plan/lost-volumes.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { lossesOf } from "../../../operations/charts/losses.ts";
import { type Deletion, deletedClaims } from "../../../operations/guards/own-objects/deleted-claims.ts";
import { optionsOf, type ProgramObjects } from "../../../operations/guards/own-objects/program-objects.ts";
import {
  labelOf,
  objectIn,
  readResourceObject,
  uidOf,
} from "../../../operations/guards/own-objects/resource-objects.ts";
import type { Step } from "../../../operations/hooks/guard-hooks.ts";

/**
 * Creates a check that refuses a deletion if it would delete bound PVCs. With `replacement`, it checks the creation
 * that begins a replacement. That step has the new Kubernetes provider, which can point at another cluster.
 */
export function claimLossReader(
  objects: ProgramObjects,
): (step: Step, kind?: "replacement") => Promise<string | undefined> {
  const deletions = new Map<string, Deletion[]>();
  return async (step, kind) => {
    const { provider, retainOnDelete } = optionsOf(step);
    const object = await objectIn(step.type, step.oldOutputs);
    const kubeconfig = object && !retainOnDelete && (await objects.kubeconfigOf(provider));
    if (!object || !kubeconfig) return undefined;
    const earlier = deletions.get(provider) ?? [];
    deletions.set(provider, earlier);
    // Source: github.com/pulumi/pulumi-kubernetes, v4.34.2: provider/pkg/metadata/overrides.go (`DeletionPropagation`).
    const policy = valueAt(step.oldInputs, ["metadata", "annotations", "pulumi.com/deletionPropagationPolicy"]);
    const isOrphaning = String(policy).toLowerCase() === "orphan";
    const uid = kind && !(await objects.isOnlyProvider(provider)) ? uidOf(step.oldOutputs) : undefined;
    const lost = await deletedClaims(kubeconfig, object, { isOrphaning, earlier, uid });
    if (lost.length === 0) return undefined;
    const claims = lost.map(({ metadata: { name, namespace = "" } }) => ({ claim: { name, namespace } }));
    return `cannot delete ${labelOf(object)}: ${describeLoss(claims)}; ${partialDeletionHint}`;
  };
}

/** The fields of a StatefulSet that decide which PVCs it deletes. */
const scaleFields = ["replicas", "ordinals", "persistentVolumeClaimRetentionPolicy"];

/** Returns why a StatefulSet, or a patch of one, must not be applied. @throws Error if the cluster does not answer */
export async function scaleDownProblem(objects: ProgramObjects, step: Step): Promise<string | undefined> {
  const type = step.type.replace(/Patch$/, "");
  const object = await objectIn(type, step.newInputs);
  const [before = {}, after = {}] = [step.oldInputs?.spec, step.newInputs?.spec];
  // Include the fields that only the old inputs have, because the API server resets a field that is no longer set.
  const applied = scaleFields
    .filter((field) => field in before || field in after)
    .map((field) => [field, after[field]]);
  const isRetained = after.persistentVolumeClaimRetentionPolicy?.whenScaled === "Retain";
  // In a preview, a value can wait for other resources. `up` then checks it.
  const isOpen = pulumi.containsUnknowns(applied);
  if (!object || applied.length === 0 || isOpen || isRetained || objects.deleted.has(step.urn)) return undefined;
  const kubeconfig = await objects.kubeconfigOf(optionsOf(step).provider);
  const live = kubeconfig && (await readResourceObject(kubeconfig, object));
  if (!live) return undefined;

  const result: KubernetesObject = { ...live, spec: { ...(live.spec as object), ...Object.fromEntries(applied) } };
  const volumes = (await lossesOf(kubeconfig, [{ live, result }]))
    .flatMap(({ volumes }) => volumes)
    .filter(({ isTerminating }) => !isTerminating);
  if (volumes.length === 0) return undefined;
  return `cannot scale down ${labelOf(live)}: ${describeLoss(volumes)}; to keep the data, set its \`persistentVolumeClaimRetentionPolicy.whenScaled\` to \`Retain\`, or revert the change; or ${claimDeletionSteps}`;
}
