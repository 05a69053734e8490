/** The nodes for which the add-ons of a downstream cluster are planned. Cluster API chooses their names and addresses. */
import type { DownstreamClusterConfig } from "../../../config/index.ts";
import type { NodePlan } from "../../../facts/facts.ts";
import { boundsOf, defaultPool, poolsOf } from "../../../facts/machine-groups.ts";
import { keepsPodsAway } from "../../../facts/scheduling.ts";

/**
 * A scaled pool counts with its minimum. If that leaves one worker, a second one counts, so that data gets two copies.
 * @param assumesTwo workers without taints, even if the cluster cannot have as many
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
  const missing = assumesTwo || sum("max") > 1 ? 2 - sum("min") : 0;
  return [
    // A larger number is refused, but only after this.
    ...groups.flatMap((group) =>
      Array.from({ length: Math.min(500, boundsOf(group).min) }, () => node(group.role, group.pool, group.settings)),
    ),
    ...Array.from({ length: missing }, () => node("worker", defaultPool, {})),
  ];
}
