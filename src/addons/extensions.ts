import { requestedExtensions } from "../talos/nodes/node-extensions.ts";
import type { ClusterFacts, Need, NodePlan } from "./addon.ts";

/**
 * Returns a need for each required Talos system extension that nodes lack. No add-on can meet such a need, so planning
 * reports it. Extensions come from the release in `orrery:shared`, or from a node's own `extensions`.
 * @param names alternatives, one of which is enough: `["siderolabs/iscsi-tools"]`
 * @param nodes that run the add-on.
 * @default all
 */
export function missingExtensions(
  { release, nodes: all, clusterApi }: Pick<ClusterFacts, "release" | "nodes" | "clusterApi">,
  names: readonly (readonly string[])[],
  nodes: readonly NodePlan[] = all,
): Need[] {
  return names.flatMap((anyOf): Need[] => {
    const lacking = nodes.filter((node) => !requestedExtensions(release, node).some((name) => anyOf.includes(name)));
    if (lacking.length === 0) return [];
    const otherwise = "add it to `extensions` of the pools or nodes that need it, or of the release (orrery:shared)";
    // The nodes of a downstream cluster are not listed, because Cluster API chooses their names.
    return [
      {
        capability: `extension:${anyOf[0]}`,
        otherwise,
        ...(!clusterApi && { nodes: lacking.map(({ name }) => name) }),
      },
    ];
  });
}
