/** Checks add-ons against the known behavior of their programs. A bug that only shows at runtime gets a rule here, with its source. */
import type { ObjectSet } from "../api/check-objects.ts";
import { type Case, planOf, settingsOf } from "../planned.ts";
import type { NamedCluster } from "../sample-clusters.ts";
import { objectProblems } from "./object-rules.ts";
import { forwardingProblems, mirrorProblems, zoneProblems } from "./plan-rules.ts";

/**
 * Returns each problem once, with the affected clusters.
 * @param sample cluster for the rules that need a complete plan
 */
export function checkPrograms(sets: readonly ObjectSet[], cases: readonly Case[], sample: NamedCluster): string[] {
  const found = new Map<string, string[]>();
  function note(entry: string, problems: string[], ...clusters: string[]): void {
    for (const text of problems.map((problem) => `${entry}: ${problem}`))
      found.set(text, [...(found.get(text) ?? []), ...clusters]);
  }
  for (const { entry, objects, clusters } of sets) note(entry, objectProblems(objects), ...clusters);
  for (const one of cases) {
    const addon = planOf(one);
    if (addon) note(addon.name, forwardingProblems(addon, settingsOf(one)), one.title);
  }
  const { cluster, title } = sample;
  for (const addon of cluster.addons.filter(({ name }) => cases.some(({ entry }) => entry.name === name)))
    note(addon.name, [...zoneProblems(addon, cluster), ...mirrorProblems(addon, cluster)], title);
  return [...found].map(([text, clusters]) => `${text} (${[...new Set(clusters)].join(", ")})`);
}
