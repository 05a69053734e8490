/**
 * Compares planned Kubernetes resources with the inputs that Pulumi's Kubernetes provider has stored among their
 * outputs.
 */
import { isDeepStrictEqual } from "node:util";
import { leavesOf } from "../../config/leaf-values.ts";
import type { Deployed } from "../../model/facts.ts";
import { isOfFamily } from "../../model/resource-types.ts";
import type { Values } from "../addon.ts";

/**
 * The output in which the provider copies a resource's inputs. It is the only way for a program to read the inputs in
 * its state.
 */
export const inputsField = "__inputs";

/** Returns the inputs by the name of the resource. They can contain secrets. */
export function storedInputs({ resources }: Pick<Deployed, "resources">): Map<string, Values> {
  const own = [...resources].filter(({ type }) => isOfFamily(type, "kubernetes"));
  return new Map(own.map(({ name, outputs }) => [name, (outputs[inputsField] ?? outputs) as Values]));
}

/** Compares two trees of values. It ignores null and empty maps, which Pulumi does not always store. */
export function hasSameValues(one: unknown, other: unknown): boolean {
  const flat = (tree: unknown): Map<string, unknown> =>
    new Map(leavesOf(tree).flatMap(({ path, leaf }) => (leaf == null ? [] : [[JSON.stringify(path), leaf]])));
  return isDeepStrictEqual(flat(one), flat(other));
}
