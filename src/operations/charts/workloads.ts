/** Finds the new images and the restarts that a change of objects causes. */
import { valueAt } from "../../config/schema-tree.ts";
import type { ImageChange } from "../../model/chart-changes.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import type { Difference } from "./differences.ts";

const podPaths = [["spec"], ["spec", "template", "spec"], ["spec", "jobTemplate", "spec", "template", "spec"]];

/**
 * Returns an object's images by container name. Custom resources usually have one in `spec.image` or `spec.imageName`.
 */
function imagesOf(object: KubernetesObject | undefined): Map<unknown, string> {
  const containers = podPaths.flatMap((path) =>
    ["initContainers", "containers"].flatMap((list) => valueAt(object, [...path, list]) ?? []),
  );
  return new Map(
    [object?.spec, ...containers].flatMap((container): [unknown, string][] => {
      const image = valueAt(container, ["image"]) ?? valueAt(container, ["imageName"]);
      return typeof image === "string" ? [[valueAt(container, ["name"]), image]] : [];
    }),
  );
}

export function newImages(pairs: readonly { live?: KubernetesObject; result?: KubernetesObject }[]): ImageChange[] {
  const running = new Set(pairs.flatMap(({ live }) => [...imagesOf(live).values()]));
  const changes = new Map<string, ImageChange>();
  for (const { live, result } of pairs) {
    for (const [container, to] of imagesOf(result)) {
      const from = imagesOf(live).get(container) ?? changes.get(to)?.from;
      if (!running.has(to)) changes.set(to, { ...(from && { from }), to });
    }
  }
  return [...changes.values()];
}

export function restartsPods({ apiVersion, spec }: KubernetesObject, changed: readonly Difference[]): boolean {
  const isHeld =
    valueAt(spec, ["updateStrategy", "type"]) === "OnDelete" ||
    valueAt(spec, ["paused"]) === true ||
    valueAt(spec, ["replicas"]) === 0;
  return apiVersion === "apps/v1" && !isHeld && changed.some(({ path }) => path.startsWith("spec.template."));
}
