import type { AddonPlan, PodSecurity } from "../addon.ts";

/** Least strict first. */
const levels: readonly PodSecurity[] = ["privileged", "baseline", "restricted"];

/** Returns the namespaces that no chart creates, sorted by name. If add-ons share one, the least strict level applies. */
export function namespacesOf(addons: readonly AddonPlan[]) {
  const byName = new Map<string, PodSecurity>();
  for (const { namespace } of addons) {
    if (namespace.podSecurity === undefined) continue;
    const level = byName.get(namespace.name) ?? "restricted";
    const isLess = levels.indexOf(namespace.podSecurity) < levels.indexOf(level);
    byName.set(namespace.name, isLess ? namespace.podSecurity : level);
  }
  return [...byName]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, level]) => ({ name, labels: { "pod-security.kubernetes.io/enforce": level } }));
}
