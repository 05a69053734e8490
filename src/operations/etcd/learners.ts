/**
 * Builds the hints for a control plane node that is stuck as an etcd learner. Talos only tries to promote a new member
 * for ten minutes, and not after etcd has restarted. The node must then join again without its etcd data.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/system/services/etcd.go (`PreFunc`,
 * `promoteMember`); github.com/etcd-io/etcd, v3.7.1: server/etcdserver/api/membership/cluster_opts.go (one learner at a
 * time).
 */
import { cli, orrery, stackFileCommand } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import { shortName } from "../../model/node-names.ts";
import { observe } from "../../model/observation.ts";
import { documentsOf } from "../../talos/config/configuration-diff.ts";
import { etcdPartition } from "../../talos/nodes/system-partitions.ts";
import type { EtcdMember, NodeAddress, Talosctl } from "../clients/talosctl.ts";

/** Returns whether a member belongs to a node. A member that has never started has an address, but no name. */
export function isMemberOn({ hostname, address }: EtcdMember, node: NodeAddress): boolean {
  return hostname === shortName(node.name) || address === node.address;
}

/** Returns the hint that repairs a stuck learner on a node of the stack file. */
export function learnerHint(node: string, cluster?: string): string {
  const stack = hintedStack(cluster);
  const repair = stack.includes("/")
    ? `list its machine in \`replace\` of that cluster, and run \`${orrery(`up ${stack}`)}\``
    : `run ${stackFileCommand(`replace ${stack} ${node}`)}`;
  return withRule(node, repair);
}

/**
 * Like {@link learnerHint} for a first `up`, in which `replace` cannot run yet. When the wiped node joins again, Talos
 * removes its old member.
 */
export async function firstLearnerHint(node: NodeAddress, talosctl: Talosctl): Promise<string> {
  const configuration = await observe(() => talosctl.machineConfiguration(node));
  const label = configuration.isKnown ? etcdPartition(documentsOf(configuration.value)) : "EPHEMERAL";
  const doubt = configuration.isKnown ? "" : " (use the label ETCD instead if etcd has its own partition)";
  return withRule(node.name, `erase its ${label} partition with \`${wipeCommand(node, label)}\`${doubt}`);
}

function withRule(node: string, repair: string): string {
  return `Talos only promotes a learner in its first ten minutes, and never after a reboot, so if ${node} stays one, ${repair}`;
}

/** Returns the command after which a control plane node joins etcd as a new member. */
export function wipeCommand({ address }: Pick<NodeAddress, "address">, label: string): string {
  return `${cli("talosctl")} -n ${address} -e ${address} reset --graceful=false --reboot --system-labels-to-wipe ${label}`;
}

/** Returns the repair for a learner without a working node. @param witness a voting member */
export function strayLearnerHint(id: string, { address }: NodeAddress): string {
  return `remove it with \`${cli("talosctl")} -n ${address} -e ${address} etcd remove-member ${id}\``;
}
