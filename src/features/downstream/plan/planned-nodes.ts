/** The nodes for which the add-ons of a downstream cluster are planned. Cluster API chooses their names and addresses. */
import type { DownstreamClusterConfig } from "../../../config/index.ts";
import type { NodePlan } from "../../../model/facts.ts";
import { defaultPool, poolsOf } from "../../../model/machine-groups.ts";
import { keepsPodsAway } from "../../../model/scheduling.ts";
import { boundsOf } from "./machine-groups.ts";

/**
 * Returns placeholder nodes for a downstream cluster's pools.
 * A scaled pool counts with its minimum. If that leaves one worker, a second one counts, so that data gets two copies.
 * @param assumesTwo workers without taints, whatever the cluster has
 */
export function plannedNodes(name: string, config: DownstreamClusterConfig, assumesTwo: boolean): NodePlan[] {
  const node = (role: NodePlan["role"], pool: string, settings: NodePlan["settings"]): NodePlan => ({
    name,
    role,
    pool,
    suffix: 0,
    addresses: [],
    interfaceAddresses: [],
    loopbacks: [],
    settings,
  });
  const groups = poolsOf(config);
  const ordinary = groups.filter(({ role, settings }) => role === "worker" && !settings.taints?.some(keepsPodsAway));
  const sum = (bound: "min" | "max"): number => ordinary.reduce((all, group) => all + boundsOf(group)[bound], 0);
  const counted = groups.filter((group) => !assumesTwo || !ordinary.includes(group));
  const missing = assumesTwo ? 2 : Math.min(2, sum("max")) - sum("min");
  return [
    // A larger number is refused, but only after this.
    ...counted.flatMap((group) =>
      Array.from({ length: Math.min(500, boundsOf(group).min) }, () => node(group.role, group.pool, group.settings)),
    ),
    ...Array.from({ length: missing }, () => node("worker", defaultPool, {})),
  ];
}
