/** Tells manual edits of a chart's object from the work of controllers, and finds edits that are unsafe to revert. */
import { valueAt } from "../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import { type Difference, differences } from "../charts/differences.ts";
import { possibleLosses } from "../charts/losses.ts";
import { isBuiltIn, isDefinition } from "../charts/manifest.ts";
import { userTools } from "../charts/merge.ts";

interface Edits {
  /** The edited fields, with the live value in `before`. The values can contain secrets. */
  fields: Difference[];
  /** The object without these edits. */
  reverted: KubernetesObject;
}

/** Field managers whose changes aren't manual edits: Orrery, and Pulumi resources that patch a chart's object. */
const ownManagers = /^(orrery$|pulumi-kubernetes-)/;

/**
 * Returns the fields of an object that were edited by hand, and the object without these edits.
 * @param wanted the live object with all fields of its chart
 * @param isAutoscaled whether an autoscaler controls `replicas`; at zero replicas, no field manager shows that
 */
export function editsOf(live: KubernetesObject, wanted: KubernetesObject, isAutoscaled: boolean): Edits {
  const reverted = structuredClone(wanted);
  const fields: Difference[] = [];
  for (const field of differences(live, wanted)) {
    const keys = keysOf(field.path);
    if ((isAutoscaled && field.path === "spec.replicas") || isControlled(live, keys)) {
      const parent = valueAt(reverted, keys.slice(0, -1)) ?? {};
      Object.assign(parent, { [keys.at(-1) ?? ""]: valueAt(live, keys) });
    } else if (!isOmitted(live, field)) fields.push(field);
  }
  return { fields, reverted };
}

/** Returns the keys of a path up to its first list. */
function keysOf(path: string): string[] {
  return [...path.matchAll(/\.?([\w-]+)|\[("(?:\\.|[^"\\])*")\]/gy)].map(
    ([, plain, quoted = ""]) => plain ?? JSON.parse(quoted),
  );
}

function isControlled(live: KubernetesObject, keys: readonly string[]): boolean {
  // These fields aren't manual edits: a restore from a backup creates the database again with other values in them.
  if (isDatabase(live) && ["bootstrap", "externalClusters", "backup", "plugins"].includes(keys[1] ?? "")) return true;
  const managers = (valueAt(live, ["metadata", "managedFields"]) ?? []) as { manager: string; fieldsV1?: object }[];
  const path = keys.map((key) => `f:${key}`);
  return managers.some(
    ({ manager, fieldsV1 }) =>
      (!userTools.test(manager) || ownManagers.test(manager)) && JSON.stringify(valueAt(fieldsV1, path)) === "{}",
  );
}

/** Returns whether a field is only missing because it is empty. Operators drop such fields from custom resources. */
function isOmitted(live: KubernetesObject, { before, after }: Difference): boolean {
  return !isBuiltIn(live) && before === undefined && (!after || JSON.stringify(after) === "{}");
}

export function isDatabase({ apiVersion, kind }: KubernetesObject): boolean {
  return kind === "Cluster" && groupOf(apiVersion) === "postgresql.cnpg.io";
}

/** Returns why reverting the edits can lose data. Only the user knows what depends on them. */
export function riskOf(live: KubernetesObject, fields: readonly Difference[]): string | undefined {
  if (isDefinition(live)) return "its objects can lose fields";
  if (!isBuiltIn(live)) {
    const hasData = groupOf(live.apiVersion) === "ceph.rook.io" || possibleLosses([live], []).length > 0;
    return hasData ? "its operator can delete data" : undefined;
  }
  for (const { path, before, after } of fields) {
    if (live.kind === "Secret" && /^data\b/.test(path) && before) return "data can depend on its current values";
    if (live.kind === "StatefulSet" && path === "spec.replicas" && Number(before) > Number(after))
      return "fewer replicas can lose data or a quorum";
    if (/^spec\.persistentVolume(Reclaim|ClaimRetention)Policy/.test(path) && after === "Delete")
      return "Kubernetes can then delete volumes";
  }
  return undefined;
}
