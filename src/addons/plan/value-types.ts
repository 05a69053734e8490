import { isObject } from "../../config/is-object.ts";
import { type Problem, pathOf } from "../../config/problems.ts";
import { valueAt } from "../../config/schema-tree.ts";
import type { Addon, Values } from "../addon.ts";
import { mergeValues } from "../merge.ts";

/**
 * Reports chart values in a stack file whose type differs from the catalogue's, such as a number instead of a map. Helm
 * accepts them, but the chart ignores them or behaves unexpectedly.
 * @param own values of the catalogue
 * @param configured values of the stack file; null removes a value and is always valid
 */
export function otherKinds(own: unknown, configured: unknown, path: readonly PropertyKey[]): Problem[] {
  if (configured === null || configured === undefined || own === null || own === undefined) return [];
  if (isObject(own) && isObject(configured)) {
    return Object.entries(configured).flatMap(([key, value]) => otherKinds(own[key], value, [...path, key]));
  }
  const [allowed, found] = [kindOf(own), kindOf(configured)];
  if (allowed === found || isNumberAsText(own, configured)) return [];
  const hint =
    allowed === "text" && !isObject(configured) && !Array.isArray(configured) ? { hint: "put it in quotes" } : {};
  return [
    { path: pathOf(path), value: configured, message: "has the wrong type for this chart value", allowed, ...hint },
  ];
}

export function fixedValueProblems({ name, fixedValues = [] }: Addon, own: Values, configured: Values): Problem[] {
  const merged = mergeValues(own, configured);
  return fixedValues.flatMap((path): Problem[] => {
    const [wanted, value] = [own, merged].map((values) => valueAt(values, path.split(".")));
    if (value === wanted) return [];
    const message = "would stop the network of the cluster";
    return [{ path: `addons.${name}.values.${path}`, value, message, allowed: String(wanted) }];
  });
}

/** Charts also accept numbers of replicas as text, and some values as a number or a percentage: `25%`. */
function isNumberAsText(own: unknown, configured: unknown): boolean {
  return [own, configured].every(
    (value) => typeof value === "number" || (typeof value === "string" && /^\d+(\.\d+)?%?$/.test(value)),
  );
}

function kindOf(value: unknown): string {
  if (Array.isArray(value)) return "a list";
  if (isObject(value)) return "a map";
  if (typeof value === "number") return "a number";
  return typeof value === "boolean" ? "true or false" : "text";
}
