/** Lists the host names that the nodes and pods of a cluster, and its downstream clusters, must resolve. */

import { isIP } from "node:net";
import type { AddonPlan } from "../../../addons/addon.ts";
import { isByPulumi } from "../../../addons/delivery/delivery.ts";
import { offersOf } from "../../../addons/plan/offers.ts";
import type { ClusterConfig, SharedConfig } from "../../../config/index.ts";
import { pathOf } from "../../../config/problems.ts";
import type { Downstream } from "../../../features/downstream/plan/downstream.ts";
import { addonsOf } from "../../../features/downstream/plan/implied-addons.ts";
import type { ClusterFacts } from "../../../model/facts.ts";
import { resolverOf } from "../../../talos/config/network/node-network.ts";
import { serviceNamesOf } from "./local-names.ts";
import { asking, type Lookup, serversIn, type Target } from "./lookup.ts";

export interface PlannedCluster {
  facts: ClusterFacts;
  addons: AddonPlan[];
  downstream?: Downstream;
  config: ClusterConfig;
  shared: SharedConfig;
}

export const nodesUser = "the nodes";

/** Returns the nameservers of the cluster's nodes, and of those of its downstream clusters. */
export function nameServersOf({ facts, config, shared }: PlannedCluster): { own: string[]; ofDownstream: string[] } {
  return {
    own: resolverOf({ facts, config, shared, requirements: [] }).nameservers,
    ofDownstream: config.downstream?.network.dnsServers ?? shared.dns.servers.filter((each) => isIP(each) === 4),
  };
}

export function lookupsOf(plan: PlannedCluster): Lookup[] {
  const { own, ofDownstream } = nameServersOf(plan);
  return [
    ...asking(plan, own, "machine.dnsServers", [...nodeTargets(plan), ...podTargets(plan)]),
    ...asking(plan, ofDownstream, "downstream.network.dnsServers", downstreamTargets(plan)),
  ];
}

/** Registry mirrors are not listed, because nodes then ask the registry itself. */
function nodeTargets({ facts, config: { machine }, shared }: PlannedCluster): Target[] {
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

function podTargets({ config, addons, downstream }: PlannedCluster): Target[] {
  const ofAddons = addons.flatMap(({ name, delivery, chart }): Target[] => {
    const details = config.addons[name];
    if (typeof details !== "object") return [];
    const user = `the add-on ${name}`;
    // Pulumi downloads its charts on the user's machine.
    const repository = !isByPulumi(delivery) && "chart" in details ? chart?.repository : undefined;
    return [
      ...serversIn(details.settings, ["addons", name, "settings"]).map((server) => ({ ...server, user })),
      { target: repository, path: pathOf(["addons", name, "chart", "repository"]), user: delivery },
    ];
  });
  const { proxmox, harvester, vault } = (downstream && config.downstream) ?? {};
  const ofManagement = serversIn({ proxmox, harvester, vault }, ["downstream"]);
  return [...ofAddons, ...ofManagement.map((server) => ({ ...server, user: "the management of downstream clusters" }))];
}

function downstreamTargets({ config, shared, facts, addons, downstream: planned }: PlannedCluster): Target[] {
  const { downstream } = config;
  if (!planned || !downstream) return [];
  const site = { facts, addons, downstream, offers: offersOf(config), storage: shared.proxmox.diskStorage };
  return Object.entries(downstream.clusters).flatMap(([name, { bucket }]) => {
    const settings = addonsOf(name, site);
    const targets = [
      downstream.login ? config.machine.oidc?.issuerUrl : undefined,
      bucket && serviceNamesOf(site.offers, facts.domain).seaweedfs,
      ...(planned.addons[name] ?? []).flatMap((addon) => {
        const details = settings[addon.name];
        return typeof details === "object" ? serversIn(details.settings).map(({ target }) => target) : [];
      }),
    ];
    const path = pathOf(["downstream", "clusters", name]);
    return targets.map((target) => ({ target, path, user: `the downstream cluster ${name}` }));
  });
}
