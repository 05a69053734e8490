/** The node's BGP daemon, which is an extension service. */
import type { ClusterFacts, NodePlan } from "../../../model/facts.ts";
import type { MachineDescription } from "../../infrastructure.ts";
import type { ConfigDocument, SpeakerFacts } from "../types.ts";
import { birdDocument } from "./bird.ts";
import { frrDocument } from "./frr.ts";

/** Returns the extension service's configuration; undefined if the release has no speaker or the network no BGP. */
export function bgpDocument(
  facts: ClusterFacts,
  node: NodePlan,
  machine: MachineDescription,
): ConfigDocument | undefined {
  const { bgp, loadBalancerRanges, podSubnets, nodeSubnets, clusterId } = facts.addresses;
  const speaker = facts.release.bgpSpeaker;
  if (!bgp || speaker === "none" || node.asn === undefined) return undefined;
  const speakerFacts: SpeakerFacts = {
    nodeName: node.name,
    asn: node.asn,
    routerId: node.loopbacks.find((address) => !address.includes(":")) ?? `10.255.${clusterId}.${node.suffix}`,
    interface: machine.networkInterface,
    bgp,
    loopbacks: node.loopbacks,
    announcedRanges: [...loadBalancerRanges, ...podSubnets],
    ciliumAddress: nodeSubnets[0]?.family === "ipv6" ? "::1" : "127.0.0.1",
  };
  return speaker === "frr" ? frrDocument(speakerFacts) : birdDocument(speakerFacts);
}
