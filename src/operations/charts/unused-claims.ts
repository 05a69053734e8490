/** Finds the data that stays in the cluster, but that a chart no longer uses. */
import { leavesOf } from "../../config/leaf-values.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { readVolumes } from "../observed/storage/claimed-volumes.ts";
import type { Transition } from "./compare.ts";
import { requestsStorage } from "./losses.ts";
import { isBuiltIn, isDefinition } from "./manifest.ts";

export interface UnusedClaim {
  namespace: string;
  name: string;
  /** The workload that uses it now. */
  user: KubernetesObject;
  /** True if that workload, or a new one, would run without the data. False if the workload is simply removed. */
  isReplaced: boolean;
}

/** Returns the claims that a chart uses before a change, but not after it. A scale-down leaves none unused. */
export function droppedClaims(transitions: readonly Transition[]): UnusedClaim[] {
  const before = new Set(transitions.flatMap(({ live }) => claimsOf(live)));
  const after = transitions.flatMap(({ live, result }) => claimsOf(result, replicasOf(live)));
  const hasSuccessor =
    after.some((claim) => !before.has(claim)) || transitions.some(({ live, result }) => !live && canRun(result));
  const dropped = transitions.flatMap(({ live, result }) =>
    claimsOf(live).flatMap((claim) => {
      const [namespace = "", name = ""] = claim.split("/");
      const isReplaced = hasSuccessor || result !== undefined;
      return live && !after.includes(claim) ? { namespace, name, user: live, isReplaced } : [];
    }),
  );
  const replacedLast = dropped.toSorted((a, b) => Number(a.isReplaced) - Number(b.isReplaced));
  return [...new Map(replacedLast.map((each) => [`${each.namespace}/${each.name}`, each])).values()];
}

/**
 * Returns the dropped claims that are bound.
 * @throws Error with the output of kubectl
 */
export async function unusedClaims(
  kubeconfig: KubeconfigText,
  transitions: readonly Transition[],
): Promise<UnusedClaim[]> {
  const dropped = droppedClaims(transitions);
  if (dropped.length === 0) return [];
  const volumes = await readVolumes(kubeconfig, "cannot check which data would be left unused");
  return dropped.filter(({ namespace, name }) =>
    volumes.some(({ isBound, claim }) => isBound && claim.namespace === namespace && claim.name === name),
  );
}

/** Returns whether an object is a workload, or a custom resource with storage, such as an operator's database. */
function canRun(object: KubernetesObject | undefined): boolean {
  if (!object) return false;
  return isBuiltIn(object) ? /^(Deployment|StatefulSet|DaemonSet)$/.test(object.kind) : requestsStorage(object);
}

function replicasOf(object: KubernetesObject | undefined): number {
  // A StatefulSet that is scaled to zero still has its data, so it counts as one replica.
  return object ? Math.max(1, Number(valueAt(object.spec, ["replicas"]) ?? 1)) : 0;
}

/**
 * Returns the PVCs that an object uses. @param leastReplicas lowest number of replicas to assume for a StatefulSet,
 * which gets its claims back when it is scaled up again
 */
function claimsOf(object: KubernetesObject | undefined, leastReplicas = 0): string[] {
  if (!object || isDefinition(object)) return [];
  const { kind, metadata, spec } = object;
  const mounted = leavesOf(spec).flatMap(({ path, leaf }) => (path.at(-1) === "claimName" ? String(leaf) : []));
  const templates = (kind === "StatefulSet" && valueAt(spec, ["volumeClaimTemplates"])) || [];
  const [first, length] = [
    Number(valueAt(spec, ["ordinals", "start"]) ?? 0),
    Math.max(replicasOf(object), leastReplicas),
  ];
  const created = [templates].flat().flatMap((template) => {
    const prefix = `${valueAt(template, ["metadata", "name"])}-${metadata.name}`;
    return Array.from({ length }, (_, index) => `${prefix}-${first + index}`);
  });
  return [...mounted, ...created].map((name) => `${metadata.namespace}/${name}`);
}
