import type { KubernetesObject } from "./facts.ts";

/** Annotation on an object whose data was restored from a backup. Its value is the backup's folder. */
export const restoredAnnotation = "orrery/restored-from";

export function annotated<T extends KubernetesObject>(object: T, annotations: Record<string, string>): T {
  const { metadata } = object;
  return { ...object, metadata: { ...metadata, annotations: { ...metadata.annotations, ...annotations } } };
}
