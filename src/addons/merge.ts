import type { ClusterAddon } from "../config/addons.ts";
import { isObject } from "../config/is-object.ts";
import type { Values } from "./addon.ts";

/** Merges values as Helm does: maps by key, all others as a whole. `null` removes a default of the chart. */
export function mergeValues(below: Values, above: Values): Values {
  const merged: Values = { ...below };
  for (const [key, value] of Object.entries(above)) {
    const under = merged[key];
    merged[key] = isObject(under) && isObject(value) ? mergeValues(under, value) : value;
  }
  return merged;
}

/** Removes the values at paths such as `csi.replicas`. A key can contain dots itself. */
export function withoutPaths(values: Values, paths: readonly string[], prefix = ""): Values {
  const kept = Object.entries(values).filter(([key]) => !paths.includes(prefix + key));
  return Object.fromEntries(
    kept.map(([key, value]) => [key, isObject(value) ? withoutPaths(value, paths, `${prefix}${key}.`) : value]),
  );
}

/** Removes undefined values at all levels, because they appear as differences between plan and state. */
export function withoutUndefined<T>(value: T): T {
  if (Array.isArray(value)) return value.map(withoutUndefined) as T;
  if (!isObject(value)) return value;
  const kept: Values = {};
  for (const [key, item] of Object.entries(value)) if (item !== undefined) kept[key] = withoutUndefined(item);
  return kept as T;
}

type Settings = Record<string, boolean | ClusterAddon>;

/** Merges the add-ons of one cluster into those that a stack file sets for several. */
export function mergeAddons(common: Settings, own: Settings): Settings {
  const merged = Object.entries(own).map(([name, above]) => [name, mergeSettings(common[name], above)] as const);
  return { ...common, ...Object.fromEntries(merged) };
}

function mergeSettings(below: Settings[string] | undefined, above: Settings[string]): Settings[string] {
  if (typeof below !== "object" || above === false) return above;
  if (above === true) return below;
  const merged = { ...below, ...above };
  for (const key of ["settings", "values", "chart"] as const) {
    if (below[key] && above[key]) merged[key] = mergeValues(below[key], above[key]);
  }
  if (above.manifests) merged.manifestFiles = above.manifestFiles;
  return merged;
}
