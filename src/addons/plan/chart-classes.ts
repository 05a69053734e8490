/**
 * Reads and compares the storage classes in chart values. Pure functions, which planning uses before the Pulumi SDK is
 * loaded.
 */
import { isDeepStrictEqual } from "node:util";
import type { Addon, Values } from "../addon.ts";
import { cephPoolKeys, cephPoolsIn } from "./ceph-pool-values.ts";

/** Returns the names of removed storage classes, and of those that Kubernetes would have to change. */
export function classChanges(before: unknown, after: unknown): Record<"removed" | "changed", string[]> {
  const next = new Map(classesIn(after));
  const others = classesIn(before).filter(([name, content]) => !isDeepStrictEqual(content, next.get(name)));
  const names = others.map(([name]) => name);
  return { removed: names.filter((name) => !next.has(name)), changed: names.filter((name) => next.has(name)) };
}

/** Returns the reclaim policies in chart values, by the name of their storage class. */
export function classPolicies(values: Values): Record<string, unknown> {
  return Object.fromEntries(classesIn(values).map(([name, { reclaimPolicy }]) => [name, reclaimPolicy]));
}

/** Returns the storage classes whose reclaim policy changes from `Delete` to `Retain`. */
export function newlyRetained(
  { reclaimPolicies = classPolicies }: Pick<Addon, "reclaimPolicies">,
  before: Values = {},
  after: Values = {},
): string[] {
  const [old, next] = [reclaimPolicies(before), reclaimPolicies(after)];
  return Object.keys(next).filter((name) => old[name] === "Delete" && next[name] === "Retain");
}

/** Returns the storage classes in chart values by name. */
function classesIn(values: unknown): [name: string, content: Values][] {
  const others = Object.entries(Object(values)).flatMap(([key, value]) => {
    if (cephPoolKeys.includes(key)) return [];
    // The chart of proxmox-csi lists its classes in `storageClass`, and defaults their policy to Delete.
    const isList = key === "storageClass" && Array.isArray(value);
    return [isList ? value.map((entry) => (entry?.storage ? { reclaimPolicy: "Delete", ...entry } : entry)) : value];
  });
  const ofCeph = cephPoolsIn(values).map(({ storageClass }) => storageClass);
  return namedPolicies([ofCeph, others]);
}

/** Finds everything with a name and a reclaim policy. */
function namedPolicies(values: unknown): [name: string, content: Values][] {
  if (typeof values !== "object" || values === null) return [];
  // Ignores the fields that mark the default class, because Kubernetes can update that in place.
  const { name, annotations: _, isDefault: __, isDefaultClass: ___, ...content } = values as Values;
  const isClass = typeof name === "string" && "reclaimPolicy" in content;
  return [...(isClass ? [[name, content] as [string, Values]] : []), ...Object.values(values).flatMap(namedPolicies)];
}
