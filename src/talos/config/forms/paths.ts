/** Moves values between paths such as `machine.kubelet.image`, in place. */
import { isObject } from "../../../config/is-object.ts";
import { isDeletion, type Plain } from "../patches/stack-patches.ts";

export const deletion = { $patch: "delete" } as const;

/** Removes a value and the objects that are empty without it, and returns the value. */
export function take(content: Plain, path: string | readonly string[]): unknown {
  const [key = "", ...below] = typeof path === "string" ? path.split(".") : path;
  const inner = content[key];
  if (below.length > 0 && !isObject(inner)) return undefined;
  const value = below.length > 0 ? take(inner as Plain, below) : inner;
  if (below.length === 0 || (value !== undefined && isEmpty(inner))) delete content[key];
  return value;
}

/** Adds a value as Talos merges it: objects get further keys, and lists further entries. */
export function put(content: Plain, path: string | readonly string[], value: unknown): void {
  const [key = "", ...below] = typeof path === "string" ? path.split(".") : path;
  const before = content[key];
  if (below.length > 0) {
    if (!isObject(before)) content[key] = {};
    put(content[key] as Plain, below, value);
  } else if (isObject(before) && isObject(value) && !isDeletion(before) && !isDeletion(value)) {
    for (const [name, inner] of Object.entries(value)) put(before, [name], inner);
  } else content[key] = Array.isArray(before) && Array.isArray(value) ? [...before, ...value] : value;
}

export function isEmpty(value: unknown): boolean {
  return isObject(value) && Object.keys(value).length === 0;
}

/** Returns a document without settings. */
export function documentOf(kind: string, name?: unknown): Plain {
  return { apiVersion: "v1alpha1", kind, ...(name === undefined ? {} : { name }) };
}
