/** Lists the host names that the nodes and pods of a cluster must resolve. */

import { isIP } from "node:net";
import { isByPulumi } from "../../../addons/delivery/delivery.ts";
import { pathOf } from "../../../config/problems.ts";
import { resolverOf } from "../../../talos/config/network/node-network.ts";
import type { ClusterPlan } from "../cluster-plan.ts";
import { planningSteps } from "../planning.ts";
import { asking, type Lookup, serversIn, type Target } from "./lookup.ts";

export const nodesUser = "the nodes";

/** Returns the nameservers of the cluster's nodes, and of those of its downstream clusters. */
export function nameServersOf({ facts, config, shared }: ClusterPlan): { own: string[]; ofDownstream: string[] } {
  return {
    own: resolverOf({ facts, config, shared, requirements: [] }).nameservers,
    ofDownstream: config.downstream?.network.dnsServers ?? shared.dns.servers.filter((each) => isIP(each) === 4),
  };
}

export function lookupsOf(plan: ClusterPlan): Lookup[] {
  const { own } = nameServersOf(plan);
  return [
    ...asking(plan, own, "machine.dnsServers", [...nodeTargets(plan), ...podTargets(plan)]),
    ...planningSteps("lookups").flatMap((find) => find(plan)),
  ];
}

/** Returns the servers that nodes must resolve. A mirror is omitted, because nodes can fall back to the registry. */
function nodeTargets({ facts, config: { machine }, shared }: ClusterPlan): Target[] {
  const { image } = facts.release;
  const registry = image.source === "factory" ? new URL(image.url).host : (image.repository.split("/")[0] ?? "");
  const mirrors = { ...shared.registryMirrors, ...machine.registryMirrors };
  const [timeServer, fallback] = machine.ntpServers ?? shared.ntpServers;
  return [
    { target: registry in mirrors || "*" in mirrors ? undefined : registry, path: "release", user: nodesUser },
    { target: fallback ? undefined : timeServer, path: "machine.ntpServers", user: nodesUser },
    { target: facts.addresses.endpoint, path: "network.endpoint", user: nodesUser },
    { target: machine.oidc?.issuerUrl, path: "machine.oidc.issuerUrl", user: "the API server" },
  ];
}

function podTargets({ config, addons }: ClusterPlan): Target[] {
  return addons.flatMap(({ name, delivery, chart }): Target[] => {
    const details = config.addons[name];
    if (typeof details !== "object") return [];
    const user = `the add-on ${name}`;
    // Pods only resolve the chart's repository with Argo CD or Flux. Pulumi downloads charts on the user's machine.
    const repository = !isByPulumi(delivery) && "chart" in details ? chart?.repository : undefined;
    return [
      ...serversIn(details.settings, ["addons", name, "settings"]).map((server) => ({ ...server, user })),
      { target: repository, path: pathOf(["addons", name, "chart", "repository"]), user: delivery },
    ];
  });
}
