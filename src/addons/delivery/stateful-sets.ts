/**
 * Hooks that refuse changes to chart values that existing PVCs cannot follow, or that would cost servers their quorum.
 */
import type * as pulumi from "@pulumi/pulumi";
import { catalogue } from "../../catalogue/index.ts";
import { cli, needsRealCluster } from "../../config/command-name.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { readClaims, readStatefulSet, statefulSetNames } from "../../operations/addons/volumes.ts";
import type { ClaimObject } from "../../operations/clients/objects.ts";
import { kubeconfigFor, refusalHook, type Step } from "../../operations/hooks/guard-hooks.ts";
import { originOf } from "../../operations/observed/origin.ts";
import { bytesOf } from "../plan/database-sizes.ts";
import { partialDeletionHint } from "../plan/lost-volumes.ts";
import { pauseStep, releaseIn } from "./release-inputs.ts";

/**
 * Creates a `beforeUpdate` hook for Helm releases and for the objects by which Argo CD, Flux or Sveltos install them.
 * It rejects changes of size or class for the volumes of a StatefulSet, because Helm would fail later.
 * Source: github.com/kubernetes/kubernetes, pkg/apis/apps/validation/validation.go, `ValidateStatefulSetUpdate`:
 * `volumeClaimTemplates` cannot change. A StatefulSet that was deleted without its pods can be recreated with new ones.
 */
export function fixedClaimsHook(name: string, kubeconfig: pulumi.Output<string>): pulumi.ResourceHook {
  const configuration = kubeconfigFor(kubeconfig);
  const problemOf = async (step: Step): Promise<string | undefined> => {
    const { oldInputs, newInputs } = step;
    const [before, after] = [releaseIn(oldInputs), releaseIn(newInputs)];
    const addon = catalogue().find((entry) => entry.name === after.name);
    // Skip the check in the preflight (Orrery's prediction of the steps) if the old values are unknown. An import
    // stores outputs without values, and only Pulumi's engine has the old inputs.
    if (step.early && Object.keys(before.values ?? {}).length === 0) return undefined;
    const valuesAt = (path: string) => [before, after].map(({ values }) => valueAt(values, path.split(".")));
    const path = addon?.claimValues?.find((each) => new Set(valuesAt(each)).size > 1);
    if (!addon || path === undefined) return undefined;
    const [size, wanted] = valuesAt(path);
    // The message omits both values, because a hook cannot tell whether they are secrets.
    const change = `cannot change ${path} of add-on ${addon.name}`;
    const config = await configuration(step);
    if (config === undefined) return undefined;
    const namespace = addon.namespace.name;
    const purpose = `cannot read the volumes of add-on ${addon.name}`;
    const sets = (addon.workloads?.(after.values ?? {}) ?? []).filter(({ kind }) => kind === "StatefulSet");
    if (sets.length === 0) {
      const all = await readClaims(config, purpose, namespace);
      const isClass = /storageClass/.test(path);
      const isSmaller = bytesOf(String(wanted)) < bytesOf(String(size));
      // Allow a smaller size in an operator's claim template: the operator leaves its larger PVCs alone, and `up` lists
      // them afterwards.
      if (isSmaller && path.includes("volumeClaimTemplate")) return undefined;
      const [keeps, reason] = isClass
        ? [keepsClass, `existing volumes keep their class; ${partialDeletionHint}`]
        : isSmaller
          ? [cannotShrink, "existing volumes cannot become smaller; restore the previous size"]
          : [keepsSize, "existing volumes keep their size; enlarge them with kubectl first"];
      const claims = all.filter((claim) => keeps(claim, wanted, size));
      if (claims.length === 0) return undefined;
      return `${change}: ${reason}: ${claims.map(({ metadata }) => metadata.name).join(", ")} in the namespace ${namespace}`;
    }
    const found = await statefulSetNames(config, purpose, namespace);
    const set = sets.find((each) => found.includes(each.name));
    if (!set) return undefined;
    return `${change}: Kubernetes does not change the claims of a StatefulSet; to enlarge volumes, enlarge each claim with kubectl, ${pauseStep(newInputs)}run \`${cli("kubectl")} delete statefulset ${set.name} --namespace ${namespace} --cascade=orphan\`, then run \`up\` again`;
  };
  return refusalHook("claim-changes", name, problemOf, "preflight");
}

function isOfChart(claim: ClaimObject): boolean {
  const { release, application } = originOf(claim);
  return Boolean(release ?? application);
}

/** Returns whether a PVC of the chart has another class than the wanted one. Kubernetes would reject that change. */
function keepsClass(claim: ClaimObject, wanted: unknown): boolean {
  return isOfChart(claim) && claim.spec.storageClassName !== wanted;
}

/**
 * Returns whether a PVC of the chart would have to shrink. Kubernetes only accepts a smaller request that is above the
 * capacity, as after a failed expansion.
 * Source: github.com/kubernetes/kubernetes, pkg/apis/core/validation/validation.go,
 * `ValidatePersistentVolumeClaimUpdate`.
 */
function cannotShrink(claim: ClaimObject, wanted: unknown): boolean {
  const requested = claim.spec.resources?.requests?.storage ?? "";
  const bytes = bytesOf(String(wanted));
  return (
    isOfChart(claim) && bytes < bytesOf(requested) && bytes <= bytesOf(claim.status?.capacity?.storage ?? requested)
  );
}

/**
 * Returns whether a PVC would keep its old size. Helm resizes the PVCs of the chart, but not those that an operator has
 * created.
 */
function keepsSize(claim: ClaimObject, wanted: unknown, size: unknown): boolean {
  return wanted !== undefined && !isOfChart(claim) && claim.spec.resources?.requests?.storage === size;
}

/**
 * Creates a `beforeUpdate` hook that refuses to scale down servers that elect a leader, because the remaining servers
 * would wait for the votes of the removed ones. It accepts the change if the StatefulSet is already smaller.
 */
export function quorumHook(name: string, kubeconfig: pulumi.Output<string>): pulumi.ResourceHook {
  const configuration = kubeconfigFor(kubeconfig);
  const problemOf = async (step: Step): Promise<string | undefined> => {
    const { oldInputs, newInputs } = step;
    const [before, after] = [releaseIn(oldInputs), releaseIn(newInputs)];
    const addon = catalogue().find((entry) => entry.name === after.name);
    if (!addon?.voters) return undefined;
    const { value, removal } = addon.voters;
    const [servers, wanted] = [before, after].map(({ values }) => Number(valueAt(values, value.split("."))));
    if (!servers || !wanted || wanted >= servers) return undefined;
    const config = await configuration(step);
    if (config === undefined) return undefined;
    const namespace = addon.namespace.name;
    const purpose = `cannot read the number of servers of add-on ${addon.name}`;
    const set = await readStatefulSet(config, purpose, namespace, addon.name);
    if (!set || (set.spec?.replicas ?? servers) <= wanted) return undefined;
    return `cannot change ${value} of add-on ${addon.name} from ${servers} to ${wanted}: the remaining servers would wait for the votes of the others; ${pauseStep(newInputs)}remove each of the others with \`${needsRealCluster(removal)}\`, run \`${cli("kubectl")} scale statefulset ${addon.name} --namespace ${namespace} --replicas=${wanted}\`, then run \`up\` again`;
  };
  return refusalHook("addon-quorum", name, problemOf, "preflight");
}
