/** Warns about network settings that have another effect than their author probably expects. */
import type { ClusterConfig } from "../../../config/index.ts";
import type { NodePlan } from "../../../model/facts.ts";
import { familyOf } from "../../../model/ranges.ts";

export function networkWarnings({ network }: ClusterConfig, nodes: readonly NodePlan[]): string[] {
  const warnings: string[] = [];
  if (network.mode === "external" && network.primaryFamily === undefined) {
    const [first, second] = network.nodeSubnets.map(familyOf);
    if (first === "ipv4" && second === "ipv6") {
      warnings.push(
        "network.nodeSubnets lists IPv4 first, but nodes, etcd, pods and services use IPv6 first; set network.primaryFamily to ipv4 before the first `up`, or to ipv6 to confirm it",
      );
    }
  }
  const isUntagged = ({ metal }: NodePlan) =>
    metal && metal.vlanId === undefined && !/\.|^vlan/.test(metal.interface ?? "");
  if (network.mode === "external" && network.vlanId !== undefined && nodes.every(isUntagged)) {
    warnings.push(
      `network.vlanId only applies to VMs, so the bare-metal machines send untagged frames; set vlanId: ${network.vlanId} in each entry of metal, or remove network.vlanId if the switch adds the tag`,
    );
  }
  return warnings;
}
