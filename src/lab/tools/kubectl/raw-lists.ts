import { valueAt } from "../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../talos/interface.ts";

/** Answers `get --raw` for a list, with selectors of the form `a=b`. Returns undefined for any other path. */
export function rawList(url: string, list: (type: string) => KubernetesObject[] | undefined): string | undefined {
  const [path = "", search] = url.split("?");
  const [, namespace, type] = /^\/(?:api|apis\/\w+)\/v1(?:\/namespaces\/([^/]+))?\/(\w+)$/.exec(path) ?? [];
  const query = new URLSearchParams(search);
  const pairs = (name: string): string[][] => (query.get(name)?.split(",") ?? []).map((pair) => pair.split("="));
  const found = (type ? list(type) : undefined)?.filter(
    (object) =>
      (namespace === undefined || object.metadata.namespace === namespace) &&
      pairs("labelSelector").every(([key = "", value]) => object.metadata.labels?.[key] === value) &&
      pairs("fieldSelector").every(([field = "", value]) => valueAt(object, field.split(".")) === value),
  );
  if (!found) return undefined;
  const start = Number(query.get("continue"));
  const end = start + Number(query.get("limit") ?? found.length);
  // The items of a built-in list do not repeat their type.
  const items = found.slice(start, end).map(({ apiVersion: _, kind: __, ...item }) => item);
  return JSON.stringify({ metadata: end < found.length ? { continue: `${end}` } : {}, items });
}
