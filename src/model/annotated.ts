import type { KubernetesObject } from "./facts.ts";

/** Marks an object that has the data of a backup. Its value is the backup's folder. */
export const restoredAnnotation = "orrery/restored-from";

export function annotated<T extends KubernetesObject>(object: T, annotations: Record<string, string>): T {
  const { metadata } = object;
  return { ...object, metadata: { ...metadata, annotations: { ...metadata.annotations, ...annotations } } };
}
