/** Lists the fields in which two objects differ. The result can contain secrets. */
import { isDeepStrictEqual } from "node:util";
import { isObject } from "../../config/is-object.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import { ownAnnotations } from "./manifest.ts";
import { itemsByKey } from "./merge.ts";

export interface Difference {
  path: string;
  before: unknown;
  after: unknown;
  /** The outermost map or list that is added or removed with the field, and the field's keys in it. @default none */
  block?: { path: string; keys: (string | number)[] };
}

export function differences(before: KubernetesObject, after: KubernetesObject): Difference[] {
  return below("", "", contentOf(before), contentOf(after));
}

function contentOf(object: KubernetesObject): object {
  const { apiVersion: _, status: __, metadata, ...content } = object;
  // The API server counts the changes of a DaemonSet in this annotation, so it is ignored.
  const { "deprecated.daemonset.template.generation": ___, ...annotations } = ownAnnotations(object);
  return { metadata: { labels: metadata.labels ?? {}, annotations }, ...content };
}

function below(
  path: string,
  field: string,
  before: unknown,
  after: unknown,
  outer?: Difference["block"],
): Difference[] {
  if (isDeepStrictEqual(before ?? null, after ?? null)) return [];
  const sides = [before ?? undefined, after ?? undefined];
  const block = outer ?? (sides.includes(undefined) ? { path, keys: [] } : undefined);
  const inner = (key: string | number): Difference["block"] => block && { ...block, keys: [...block.keys, key] };
  if (sides.every((side) => side === undefined || isObject(side))) {
    const [old = {}, next = {}] = sides as (Record<string, unknown> | undefined)[];
    const keys = Object.keys({ ...old, ...next });
    // An added or removed empty map is reported below, because it can have a meaning, as in `emptyDir: {}`.
    if (keys.length > 0) return keys.flatMap((key) => below(pathTo(path, key), key, old[key], next[key], inner(key)));
  } else if (sides.every((side) => side === undefined || Array.isArray(side))) {
    const [old = [], next = []] = sides as (unknown[] | undefined)[];
    return pairsOf(field, old, next).flatMap(([key, one, other], at) =>
      below(`${path}[${key}]`, "", one, other, inner(at)),
    );
  }
  return [{ path, before: sides[0], after: sides[1], ...(outer && { block: outer }) }];
}

function pathTo(path: string, key: string): string {
  return /^[\w-]+$/.test(key) ? `${path}${path && "."}${key}` : `${path}[${JSON.stringify(key)}]`;
}

function pairsOf(field: string, old: unknown[], next: unknown[]): [string | number, unknown, unknown][] {
  const [one, other] = [itemsByKey(field, old), itemsByKey(field, next)];
  if (one && other) return [...new Map([...one, ...other]).keys()].map((key) => [key, one.get(key), other.get(key)]);
  // Drop the common end of both lists, so that the items after an inserted one are not reported as changed.
  let same = 0;
  while (same < Math.min(old.length, next.length) && isDeepStrictEqual(old.at(-1 - same), next.at(-1 - same))) same++;
  const [before, after] = [old.slice(0, old.length - same), next.slice(0, next.length - same)];
  return Array.from({ length: Math.max(before.length, after.length) }, (_, at) => [at, before[at], after[at]]);
}

export function isVersionLabel({ path }: Difference): boolean {
  return /^metadata\.labels(\.(chart|version)|\["(helm\.sh\/chart|app\.kubernetes\.io\/version)"\])$/.test(path);
}
