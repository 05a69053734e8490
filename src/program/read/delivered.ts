import type { Deployed, KubernetesObject } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import { chainOf, isPartOf } from "../../model/urn.ts";

/** Returns the objects and Helm releases of the last `up`, or of the last `render`. */
export type Delivered = () => readonly Partial<KubernetesObject>[];

export function deliveredIn(deployed: Deployed | undefined): Delivered {
  return () => [
    ...(deployed?.resources?.() ?? []).flatMap(({ urn, outputs }) =>
      isPartOf(urn, types.platformAddons) || isPartOf(urn, types.downstreamClusters) || isImported(urn)
        ? [outputs]
        : [],
    ),
    ...Object.entries(deployed?.records?.().values ?? {}).flatMap(([name, values]) =>
      deployed?.chartOf?.(name)?.isDropped ? { name, values } : [],
    ),
  ];
}

function isImported(urn: string): boolean {
  return chainOf(urn).at(-1) === types.importedLabels;
}
