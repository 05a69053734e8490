import type { Decision } from "../../../../model/decisions.ts";
import type { ClusterPlan } from "../../cluster-plan.ts";
import { unlessAccepted } from "../accepted-risks.ts";

/**
 * Asks the user to set a primary exit node for the SDN zone, or to accept the risk. SNAT and the firewall track
 * connections on one host, so replies must use the same exit node. There is no default even for a new cluster, because
 * the router's next hop must be that host.
 */
export function exitNodeDecisions({ config, shared, facts }: ClusterPlan): Decision[] {
  const { exitNodes = [], primaryExitNode } = shared.sdn ?? {};
  const { sdn } = facts.addresses;
  if (!sdn || exitNodes.length < 2 || primaryExitNode !== undefined) return [];
  if (!sdn.snat && !shared.firewall.enabled) return [];
  const risk =
    "a connection can enter and leave the zone through different exit nodes, which fails with SNAT or the firewall";
  return unlessAccepted(config, "exit-nodes", risk, {
    set: { "sdn.primaryExitNode": exitNodes[0] },
    note: "this can end open connections; use that host as the router's next hop",
    isShared: true,
  });
}
