/**
 * Merges the entries in the configuration of kube-state-metrics, which only uses the last entry for each kind of custom
 * resource.
 * Source: github.com/kubernetes/kube-state-metrics: internal/store/builder.go (`WithCustomResourceStoreFactories`), and
 * pkg/customresourcestate/registry_factory.go (`compileFamily`).
 */
import { isDeepStrictEqual } from "node:util";
import type { Values } from "../../addons/addon.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { listAt } from "../../talos/config/patches/stack-patches.ts";

/** Adds an entry to a list. If the list already has its kind, the two become one entry with the metrics of both. */
export function withResource(entries: unknown[], added: Values): unknown[] {
  const index = entries.findLastIndex((each) =>
    isDeepStrictEqual(valueAt(each, ["groupVersionKind"]), added.groupVersionKind),
  );
  if (index < 0) return [...entries, added];
  const own = entries[index] as Values;
  const more = withFullNames(added).map((each) => ({ ...each, labelsFromPath: added.labelsFromPath }));
  return entries.with(index, { ...own, metricNamePrefix: "", metrics: [...withFullNames(own), ...more] });
}

function withFullNames(entry: Values): Values[] {
  const prefix = entry.metricNamePrefix ?? "kube_customresource";
  return listAt<Values>(entry, "metrics").map((each) => (prefix ? { ...each, name: `${prefix}_${each.name}` } : each));
}
