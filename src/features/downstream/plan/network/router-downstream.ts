/**
 * Router configuration for downstream clusters. Cilium on every node peers with the router. Nodes are replaced often,
 * so the router accepts sessions from their whole network, but only the load-balancer addresses of clusters in the
 * stack file.
 * Source: github.com/vyos/vyos-1x, branches sagitta (1.4) and current (1.5):
 * interface-definitions/include/bgp/protocol-common-config.xml.i (`listen range`; `listen limit`, which has no
 * default), protocols_bgp.xml.in (`remote-as external`), smoketest/scripts/cli/test_protocols_bgp.py,
 * data/templates/frr/bgpd.frr.j2; github.com/FRRouting/frr: doc/user/bgp.rst (a hundred dynamic neighbors without a
 * limit).
 */

import type { DownstreamConfig, RouterConfig } from "../../../../config/index.ts";
import type { AddressPlan } from "../../../../model/facts.ts";
import { maximumPaths } from "../../../router/resources/router-model.ts";
import { addDownstreamLeases, addNat } from "../../../router/resources/router-services.ts";
import type { VyosPlan } from "../../../router/resources/router-vyos.ts";

/** Maximum number of nodes that can connect to the router, for all clusters together. */
const listenLimit = 500;

interface DownstreamRouterFacts {
  /** ID of the management cluster. Several of them can have downstream clusters behind one router. */
  managementId: number;
  network: DownstreamConfig["network"];
  plans: Readonly<Record<string, AddressPlan>>;
  /** Router in the stack file. @default one with the default settings */
  router?: Pick<RouterConfig, "interface" | "nat" | "dhcp"> & Partial<Pick<RouterConfig, "version">>;
}

export function downstreamVyosPlan({ managementId, network, plans, router }: DownstreamRouterFacts): VyosPlan {
  const group = `DOWNSTREAM-${managementId}`;
  const list = `${group}-V4`;
  const parent = router?.interface ?? "eth0";
  const vif = `interfaces ethernet ${parent} vif ${network.vlanId}`;
  const policy = `policy prefix-list ${list}`;
  const peers = `protocols bgp peer-group ${group}`;
  const names = Object.keys(plans).sort();
  // A network without a tag exists already, with its gateway, NAT and DHCP.
  const isOwn = network.vlanId !== false;
  const plan: VyosPlan = {
    notes: [
      "downstream clusters",
      ...(router || !isOwn ? [] : [`${parent} is an example; use the interface to the hosts`]),
    ],
    own: [...(isOwn ? [vif] : []), policy, peers, `protocols bgp listen range * peer-group '${group}'`],
    need: [`protocols bgp system-as '${network.routerAsn}'`],
    prefer: [
      "protocols bgp parameters bestpath as-path multipath-relax",
      `protocols bgp address-family ipv4-unicast maximum-paths ebgp '${maximumPaths}'`,
      `protocols bgp listen limit '${listenLimit}'`,
    ],
    set: [
      ...(isOwn
        ? [
            `${vif} address '${network.gateway}/${network.nodeSubnet.split("/")[1]}'`,
            `${vif} description 'downstream-${managementId}'`,
            `${vif} mtu '${network.mtu}'`,
          ]
        : []),
      // Rules are numbered by cluster ID, so that a new cluster does not change the numbers of others.
      ...names.flatMap((name) => {
        const { clusterId, loadBalancerRanges } = plans[name] as AddressPlan;
        // Other forms are only announced with ARP.
        return loadBalancerRanges
          .slice(0, 1)
          .filter((range) => range.includes("/"))
          .flatMap((cidr) => {
            const rule = `${policy} rule ${clusterId * 10}`;
            return [
              `${rule} action 'permit'`,
              `${rule} description '${name}'`,
              `${rule} le '32'`,
              `${rule} prefix '${cidr}'`,
            ];
          });
      }),
      `${peers} address-family ipv4-unicast prefix-list import '${list}'`,
      `${peers} remote-as 'external'`,
      `protocols bgp listen range ${network.nodeSubnet} peer-group '${group}'`,
    ],
  };
  if (!isOwn) return plan;
  // After the numbers of all cluster IDs.
  const id = 1000 + managementId;
  addNat(plan, router?.nat, id, network.nodeSubnet);
  addDownstreamLeases(plan, router ?? {}, { name: group, id, cidr: network.nodeSubnet, gateway: network.gateway });
  return plan;
}
