import type { SharedConfig } from "../../config/index.ts";
import { parseRange } from "../../model/ranges.ts";
import { nodesOf } from "./host-capacity.ts";
import { rangesOf, type Side } from "./site.ts";

/**
 * Returns the address ranges that a cluster uses. Other clusters can share its node subnet, so the list has the
 * addresses of its nodes and its VIP instead of that subnet.
 */
export function addressesIn(side: Side, shared: SharedConfig): ReturnType<typeof rangesOf> {
  const nodes = nodesOf(side.stack, side.config, shared).flatMap(({ addresses }) => addresses);
  const own = nodes.map((address) => ({ path: "network.nodeSubnets", what: "nodes", range: parseRange(address) }));
  const vip = { path: "network.vip", what: "API addresses", range: parseRange(side.plan.vip) };
  return [...own, vip, ...rangesOf(side).filter(({ what }) => what !== "nodes")];
}
