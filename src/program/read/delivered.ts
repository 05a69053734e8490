import type { Deployed, KubernetesObject } from "../../model/facts.ts";
import { types } from "../../model/resource-types.ts";
import { isPartOf } from "../../model/urn.ts";

/** Returns the Kubernetes objects and Helm releases that the last `up` deployed, or that `orrery render` last wrote. */
export type Delivered = () => readonly Partial<KubernetesObject>[];

export function deliveredIn(deployed: Deployed | undefined): Delivered {
  return () => [
    ...[...(deployed?.resources ?? [])].flatMap(({ urn, type, outputs }) =>
      isPartOf(urn, types.platformAddons) || isPartOf(urn, types.downstreamClusters) || type === types.importedLabels
        ? [outputs]
        : [],
    ),
    ...Object.entries(deployed?.records?.().values ?? {}).flatMap(([name, values]) =>
      deployed?.chartOf?.(name)?.isDropped ? { name, values } : [],
    ),
  ];
}
