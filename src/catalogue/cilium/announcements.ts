/**
 * Announcement of the cluster's addresses with BGP, or with ARP and NDP.
 * Source: github.com/cilium/cilium, 1.18: Documentation/network/bgp-control-plane/bgp-control-plane-v2.rst,
 * l2-announcements.rst.
 */
import { z } from "zod";
import type { ClusterFacts, KubernetesObject, Platform } from "../../addons/addon.ts";
import { labels } from "../../config/values.ts";
import { announcingNodes } from "./announcing-nodes.ts";

export const announcementSettings = z.strictObject({
  /** Announces pod ranges over BGP in addition to load-balancer addresses. @default true */
  announcePods: z.boolean().default(true),
  /**
   * Answers ARP and NDP for load-balancer addresses. @default true in VLAN mode and if no BGP speaker announces them
   */
  l2Announcements: z.boolean().optional(),
  /**
   * Labels of the nodes that can answer ARP and NDP; `{}` selects all nodes. @default the workers, and the control plane nodes if they run pods
   */
  l2NodeSelector: labels.optional(),
  /** Router that Cilium peers with. @default the BGP speaker on the same node, if there is one */
  router: z
    .strictObject({
      /** Address of the router. */
      address: z.union([z.ipv4(), z.ipv6()], { error: "an IPv4 or IPv6 address" }),
      /** ASN of the router. */
      asn: z.number().int().min(1).max(4_294_967_294),
      /** ASN of Cilium. @default 4220000000 + id * 1000 */
      localAsn: z.number().int().min(1).max(4_294_967_294).optional(),
    })
    .optional(),
});
type Announcements = z.output<typeof announcementSettings>;

export function announcements(facts: ClusterFacts, chosen: Announcements): KubernetesObject[] {
  return [
    ...loadBalancerPool(facts.addresses.loadBalancerRanges),
    ...(speaksBgp(facts, chosen) ? bgpObjects(facts, chosen) : []),
    ...(announcesOnLink(facts, chosen) ? [l2Policy(facts, chosen)] : []),
  ];
}

export function speaksBgp({ addresses }: ClusterFacts, { router }: Announcements): boolean {
  return router !== undefined || addresses.bgp !== undefined;
}

/** Returns whether nodes answer ARP and NDP for load-balancer addresses. */
export function announcesOnLink({ addresses }: ClusterFacts, { l2Announcements, router }: Announcements): boolean {
  if (addresses.loadBalancerRanges.length === 0) return false;
  return l2Announcements ?? (router === undefined && (addresses.mode === "vlan" || addresses.bgp === undefined));
}

/**
 * Returns the traffic policy of services whose pods run on some nodes only. `Local` preserves the addresses of clients,
 * but the node that answers ARP may not run a pod.
 */
export function trafficPolicy(facts: ClusterFacts, platform?: Platform): "Cluster" | "Local" {
  const cilium = platform?.settings.cilium as Announcements | undefined;
  return cilium && announcesOnLink(facts, cilium) ? "Cluster" : "Local";
}

export function loadBalancerPool(ranges: readonly string[]): KubernetesObject[] {
  if (ranges.length === 0) return [];
  return [
    {
      apiVersion: "cilium.io/v2",
      kind: "CiliumLoadBalancerIPPool",
      metadata: { name: "default" },
      spec: { blocks: ranges.map(blockOf), allowFirstLastIPs: "No" },
    },
  ];
}

function blockOf(range: string): object {
  const [start, stop] = range.split("-");
  return stop ? { start, stop } : { cidr: range };
}

function bgpObjects({ addresses }: ClusterFacts, { announcePods, router }: Announcements): KubernetesObject[] {
  const { bgp, clusterId } = addresses;
  const localASN = router?.localAsn ?? bgp?.ciliumAsn ?? 4_220_000_000 + clusterId * 1000;
  // Without a router, Cilium peers with the BGP speaker on each node. The speakers have different ASNs, and a peer ASN
  // of 0 accepts any.
  const peerAddress = router?.address ?? (addresses.nodeSubnets[0]?.family === "ipv6" ? "::1" : "127.0.0.1");
  const peer = { name: "node", peerAddress, peerASN: router?.asn ?? 0, peerConfigRef: { name: "node" } };
  const families = addresses.podSubnets.map((cidr) => ({
    afi: cidr.includes(":") ? "ipv6" : "ipv4",
    safi: "unicast",
    advertisements: { matchLabels: { advertise: "bgp" } },
  }));
  const services = {
    advertisementType: "Service",
    service: { addresses: ["LoadBalancerIP"] },
    // Matches all services; an empty selector would match none.
    selector: { matchExpressions: [{ key: "orrery/not-announced", operator: "DoesNotExist" }] },
  };
  return [
    {
      apiVersion: "cilium.io/v2",
      kind: "CiliumBGPPeerConfig",
      metadata: { name: "node" },
      spec: {
        timers: {
          keepAliveTimeSeconds: bgp?.keepaliveSeconds ?? 10,
          holdTimeSeconds: bgp?.holdSeconds ?? 30,
          // Retry quickly, because only Cilium opens the session. By default, it waits two minutes if the peer is
          // restarting.
          connectRetryTimeSeconds: 5,
        },
        gracefulRestart: { enabled: true, restartTimeSeconds: 120 },
        families,
      },
    },
    {
      apiVersion: "cilium.io/v2",
      kind: "CiliumBGPAdvertisement",
      metadata: { name: "cluster", labels: { advertise: "bgp" } },
      spec: { advertisements: [...(announcePods ? [{ advertisementType: "PodCIDR" }] : []), services] },
    },
    {
      apiVersion: "cilium.io/v2",
      kind: "CiliumBGPClusterConfig",
      metadata: { name: "cluster" },
      spec: {
        nodeSelector: { matchLabels: { "kubernetes.io/os": "linux" } },
        bgpInstances: [{ name: "cluster", localASN, peers: [peer] }],
      },
    },
  ];
}

function l2Policy(facts: ClusterFacts, { l2NodeSelector }: Announcements): KubernetesObject {
  return {
    apiVersion: "cilium.io/v2alpha1",
    kind: "CiliumL2AnnouncementPolicy",
    metadata: { name: "default" },
    spec: {
      loadBalancerIPs: true,
      externalIPs: false,
      nodeSelector: announcingNodes(facts, l2NodeSelector),
    },
  };
}
