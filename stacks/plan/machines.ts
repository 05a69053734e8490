/** First step of a plan: the addresses and nodes of a cluster, and their conflicts with what exists. */

import { deployCommand } from "../../config/command-name.ts";
import { type ClusterConfig, type SharedConfig, unknownName } from "../../config/index.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import type { ClusterFacts, NodePlan, SharedFacts } from "../../facts/facts.ts";
import { contains, parseRange } from "../../facts/ranges.ts";

export function canaryProblems({ rollout: { canaries = [] } }: ClusterConfig, nodes: NodePlan[]): Problem[] {
  const names = nodes.map(({ name }) => name);
  return canaries.flatMap((name, index) => unknownName(`rollout.canaries[${index}]`, name, "node", names));
}

export function releaseProblems(config: ClusterConfig, shared: SharedConfig, published?: SharedFacts): Problem[] {
  const inFile = unknownName("release", config.release, "release", Object.keys(shared.releases));
  if (inFile.length > 0) return inFile;
  return problemIf(published && !(config.release in published.releases), {
    path: "release",
    value: config.release,
    message: "is not published yet",
    hint: `deploy the shared stack first: ${deployCommand("shared")}`,
  });
}

/** Without a node for ordinary pods, the platform would never become ready. */
export function placeProblems({ machine }: ClusterConfig, nodes: NodePlan[]): Problem[] {
  return problemIf(machine.scheduleOnControlPlanes === false && nodes.every(({ role }) => role !== "worker"), {
    path: "machine.scheduleOnControlPlanes",
    value: false,
    message: "leaves no node for pods, because there are no workers",
    allowed: "true",
  });
}

export function rangeProblems(
  nodes: NodePlan[],
  { nodeSubnets, loadBalancerRanges }: ClusterFacts["addresses"],
): Problem[] {
  return nodes.flatMap(({ name, suffix, addresses }): Problem[] => {
    if (addresses.length < nodeSubnets.length) {
      const cidrs = nodeSubnets.map(({ cidr }) => cidr).join(" and ");
      return [{ path: "network.nodeSubnets", value: suffix, message: `${name} has no address in each of ${cidrs}` }];
    }
    return addresses.flatMap((address) => {
      const taken = loadBalancerRanges.find((cidr) => contains(parseRange(cidr), parseRange(address)));
      return problemIf(taken, {
        path: "network.loadBalancerRanges",
        value: taken,
        message: `contains the address ${address} of node ${name}`,
        allowed: "addresses that no node uses",
      });
    });
  });
}
