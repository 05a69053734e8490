/**
 * Plans the BGP sessions of a cluster.
 * Nodes peer with the hosts, or with a router on their network, by link-local addresses.
 */
import { isDeepStrictEqual } from "node:util";
import { bgpDefault } from "../../../config/cluster.ts";
import type { ClusterConfig, Release } from "../../../config/index.ts";
import { type Problem, problemIf } from "../../../config/problems.ts";
import { nodeAsn } from "../../../model/addressing.ts";
import type { AddressPlan } from "../../../model/facts.ts";
import { contains, parseRange } from "../../../model/ranges.ts";

/** Returns the ASN of Cilium's own BGP speaker, which peers with the daemon on its node. */
function ciliumAsn(clusterId: number): number {
  return 4_220_000_000 + clusterId * 1000;
}

export function asnRanges(clusterId: number): { first: number; last: number }[] {
  return [nodeAsn(clusterId, 0), ciliumAsn(clusterId)].map((first) => ({ first, last: first + 999 }));
}

/**
 * Plans the parameters; undefined in mode `external` and if the nodes have no BGP daemon.
 * @param speaker undefined if the release does not exist
 */
export function planBgp(
  { id, network }: ClusterConfig,
  speaker: Release["bgpSpeaker"] | undefined,
): { parameters?: NonNullable<AddressPlan["bgp"]>; problems: Problem[] } {
  if (network.mode === "external") return { problems: [] };
  const { bgp } = network;
  const own = asnRanges(id);
  const problems = [
    ...problemIf(speaker === "none" && !isDeepStrictEqual(bgp, bgpDefault), {
      path: "network.bgp",
      message: "has no effect, because the release has no BGP daemon",
      hint: "set bgpSpeaker in the release, or remove network.bgp",
    }),
    ...problemIf(!contains(parseRange("fe80::/10"), parseRange(bgp.peer)), {
      path: "network.bgp.peer",
      value: bgp.peer,
      message: "is not a link-local address",
      allowed: "an address in fe80::/10",
    }),
    ...problemIf(
      own.some(({ first, last }) => bgp.peerAsn >= first && bgp.peerAsn <= last),
      {
        path: "network.bgp.peerAsn",
        value: bgp.peerAsn,
        message: "is an ASN of the cluster itself",
        allowed: `an ASN outside ${own.map(({ first, last }) => `${first} to ${last}`).join(" and ")}`,
      },
    ),
    ...problemIf(bgp.holdSeconds < 3 * bgp.keepaliveSeconds, {
      path: "network.bgp.holdSeconds",
      value: bgp.holdSeconds,
      message: "is too short: a session must tolerate two lost keepalives",
      allowed: `${3 * bgp.keepaliveSeconds} or more, three times keepaliveSeconds`,
    }),
  ];
  return speaker === undefined || speaker === "none"
    ? { problems }
    : { parameters: { ...bgp, ciliumAsn: ciliumAsn(id) }, problems };
}
