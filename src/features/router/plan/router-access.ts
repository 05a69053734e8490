import { type ClusterConfig, type RouterConfig, type SharedConfig, unknownName } from "../../../config/index.ts";
import type { Problem } from "../../../config/problems.ts";
import type { AddressPlan } from "../../../model/facts.ts";

export const routerKey = "routerKey";

export function routerOf({ network }: ClusterConfig, { routers }: SharedConfig): RouterConfig | undefined {
  return network.mode === "external" || network.router === undefined ? undefined : routers[network.router];
}

export function downstreamRouterOf({ downstream }: ClusterConfig, { routers }: SharedConfig): RouterConfig | undefined {
  const name = downstream?.network.router;
  return name === undefined ? undefined : routers[name];
}

/** Returns why the router of downstream clusters cannot be configured. Paths are relative to `orrery:cluster`. */
export function downstreamRouterProblems({ downstream }: ClusterConfig, shared: SharedConfig): Problem[] {
  const { router: name, routerAsn } = downstream?.network ?? {};
  if (name === undefined) return [];
  const router = shared.routers[name];
  if (!router) return unknownRouter("downstream.network.router", name, shared);
  return asnProblems("downstream.network.routerAsn", routerAsn, name, router);
}

/** Returns why the router of a cluster cannot be configured. Paths are relative to `orrery:cluster`. */
export function routerProblems(config: ClusterConfig, shared: SharedConfig, { bgp, mode }: AddressPlan): Problem[] {
  const { network } = config;
  if (network.mode === "external" || network.router === undefined) return [];
  const at = { path: "network.router", value: network.router };
  const router = shared.routers[network.router];
  if (!router) return unknownRouter(at.path, network.router, shared);
  if (mode === "vlan") return bgp ? asnProblems("network.bgp.peerAsn", bgp.peerAsn, network.router, router) : [];
  if (!bgp) {
    const hint = "choose a release with a BGP speaker, or remove the router";
    return [{ ...at, message: "has nothing to configure: the nodes of the release do not support BGP", hint }];
  }
  if (Object.values(shared.proxmox.hosts).some(({ addresses }) => addresses.length > 0)) return [];
  const hint = "set proxmox.hosts.<host>.addresses in orrery:shared";
  return [{ ...at, message: "has no neighbors: the addresses of the Proxmox hosts are not configured", hint }];
}

function asnProblems(path: string, value: number | undefined, name: string, { asn }: RouterConfig): Problem[] {
  if (asn === undefined || asn === value) return [];
  const allowed = `${asn}, the router's own ASN in orrery:shared`;
  return [{ path, value, message: `is not the ASN of ${name}`, allowed }];
}

function unknownRouter(path: string, name: string, { routers }: SharedConfig): Problem[] {
  const hint = "configure it under routers in orrery:shared";
  return unknownName(path, name, "router", Object.keys(routers)).map((problem) => ({
    ...problem,
    hint: problem.hint ?? hint,
  }));
}
