/** Finds the data that stays in the cluster, but that a chart no longer uses. */
import { leavesOf } from "../../config/leaf-values.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { readVolumes } from "../clients/persistent-volumes.ts";
import type { Transition } from "./compare.ts";
import { isDefinition } from "./manifest.ts";

interface UnusedClaim {
  /** `<namespace>/<name>` */
  claim: string;
  /** The workload that uses it now. */
  user: KubernetesObject;
}

/**
 * Returns the bound claims that a chart uses before a change, but not after it.
 * @throws Error with the output of kubectl
 */
export async function unusedClaims(
  kubeconfig: KubeconfigText,
  transitions: readonly Transition[],
): Promise<UnusedClaim[]> {
  const users = new Map(transitions.flatMap(({ live }) => claimsOf(live).map((claim) => [claim, live] as const)));
  for (const claim of transitions.flatMap(({ result }) => claimsOf(result))) users.delete(claim);
  if (users.size === 0) return [];
  const volumes = await readVolumes(kubeconfig, "cannot check which data would be left unused");
  return volumes.flatMap(({ isBound, claim: { namespace, name } }) => {
    const user = users.get(`${namespace}/${name}`);
    return isBound && user ? { claim: `${namespace}/${name}`, user } : [];
  });
}

function claimsOf(object: KubernetesObject | undefined): string[] {
  if (!object || isDefinition(object)) return [];
  const { kind, metadata, spec } = object;
  const mounted = leavesOf(spec).flatMap(({ path, leaf }) => (path.at(-1) === "claimName" ? String(leaf) : []));
  const templates = (kind === "StatefulSet" && valueAt(spec, ["volumeClaimTemplates"])) || [];
  const [first, length] = [Number(valueAt(spec, ["ordinals", "start"]) ?? 0), Number(valueAt(spec, ["replicas"]) ?? 1)];
  const created = [templates].flat().flatMap((template) => {
    const prefix = `${valueAt(template, ["metadata", "name"])}-${metadata.name}`;
    return Array.from({ length }, (_, index) => `${prefix}-${first + index}`);
  });
  return [...mounted, ...created].map((name) => `${metadata.namespace}/${name}`);
}
