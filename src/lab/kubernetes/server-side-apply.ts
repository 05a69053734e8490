import { isRecord } from "../protocol/properties.ts";
import type { KubernetesObject } from "../talos/interface.ts";
import { encodedData } from "./api.ts";

/**
 * Merges an applied object into the live one: fields of other managers stay, and fields that the same manager no longer
 * applies are deleted. A list counts as one field.
 * Source: kubernetes.io/docs/reference/using-api/server-side-apply: fields belong to the managers that applied them.
 */
export function serverSideApplied(
  live: KubernetesObject | undefined,
  before: unknown,
  desired: KubernetesObject,
): KubernetesObject {
  if (!live) return desired;
  const { status: _, ...rest } = live;
  if (desired.kind !== "Secret") return fieldsAfter(rest, before, desired) as KubernetesObject;
  return fieldsAfter(rest, isRecord(before) && withData(before), withData(desired)) as KubernetesObject;
}

/** The provider converts the `stringData` of a Secret to `data`. */
function withData({ stringData, ...secret }: Record<string, unknown>): Record<string, unknown> {
  return { ...secret, data: encodedData({ ...secret, stringData }) };
}

function fieldsAfter(live: unknown, before: unknown, desired: unknown): unknown {
  if (!isRecord(live) || !isRecord(desired)) return desired;
  const fields: Record<string, unknown> = { ...live };
  const earlier = isRecord(before) ? before : {};
  for (const [key, value] of Object.entries(earlier)) {
    if (key in desired) continue;
    const left = isRecord(value) && isRecord(live[key]) ? fieldsAfter(live[key], value, {}) : undefined;
    if (isRecord(left) && Object.keys(left).length > 0) fields[key] = left;
    else delete fields[key];
  }
  for (const [key, value] of Object.entries(desired)) fields[key] = fieldsAfter(live[key], earlier[key], value);
  return fields;
}
