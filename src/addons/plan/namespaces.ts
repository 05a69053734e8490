import type { AddonPlan, PodSecurity } from "../addon.ts";

export const levelLabel = "pod-security.kubernetes.io/enforce";

/** Least strict first. */
const levels: readonly PodSecurity[] = ["privileged", "baseline", "restricted"];

/** Returns the namespaces that no chart creates, sorted by name. If add-ons share one, the least strict level applies. */
export function namespacesOf(addons: readonly AddonPlan[]) {
  const byName = new Map<string, PodSecurity>();
  for (const { namespace } of addons) {
    if (namespace.podSecurity === undefined) continue;
    const level = byName.get(namespace.name) ?? "restricted";
    byName.set(namespace.name, isStricter(level, namespace.podSecurity) ? namespace.podSecurity : level);
  }
  return [...byName]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, level]) => ({ name, labels: { [levelLabel]: level } }));
}

/**
 * Returns whether the stack neither changes nor deletes a namespace. It is enough that one add-on in it sets
 * `keepNamespace`.
 */
export function isKeptNamespace(name: string, addons: readonly AddonPlan[]): boolean {
  return addons.some(({ namespace, keepNamespace }) => keepNamespace && namespace.name === name);
}

export function isStricter(level: string, other: PodSecurity): boolean {
  return levels.indexOf(level as PodSecurity) > levels.indexOf(other);
}
