/**
 * Tells from `metadata.managedFields` whether a value in an object is one that Pulumi has applied. A tool that changes a
 * field takes it away from its previous managers.
 * Source: kubernetes.io/docs/reference/using-api/server-side-apply.
 */
import { valueAt } from "../config/schema-tree.ts";

interface Manager {
  manager: string;
  fieldsV1?: object;
}

export function isProvider(manager: string): boolean {
  return manager.startsWith("pulumi-kubernetes");
}

/** Returns the field managers of a field, including the managers of an atomic parent value. */
export function managersAt(object: unknown, path: readonly string[]): string[] {
  const all = (valueAt(object, ["metadata", "managedFields"]) ?? []) as Manager[];
  const keys = path.map((key) => `f:${key}`);
  const isAtomic = (fields: unknown, length: number): boolean =>
    JSON.stringify(valueAt(fields, keys.slice(0, length))) === "{}";
  return all
    .filter(({ fieldsV1 }) => valueAt(fieldsV1, keys) || keys.some((_, index) => isAtomic(fieldsV1, index + 1)))
    .map(({ manager }) => manager);
}

export function isSetByOtherTool(object: unknown, path: readonly string[]): boolean {
  const managers = managersAt(object, path);
  return managers.length > 0 && !managers.some(isProvider);
}
