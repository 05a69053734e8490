/**
 * Ends the alarm CORRUPT by removing the member that it names.
 * Source: github.com/etcd-io/etcd, v3.7.1: server/etcdserver/corrupt.go (`CompactHashCheck` names the members whose
 * data differs from that of the majority, and no member if there is no majority).
 */

import { shortName } from "../../model/node-names.ts";
import { requireWithin } from "../../util/wait.ts";
import type { OperationOptions } from "../clients/operation.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { alarmIn } from "./alarms.ts";
import { corruptIds, readEtcd } from "./members.ts";

/**
 * Runs before a node leaves a cluster with an alarm. A drain needs writes to etcd, so the corrupt member is removed
 * first.
 * @param options whose `cluster` only has the nodes that stay
 * @throws AlarmError unless this node is the only corrupt member, and the others have a quorum
 */
export async function removeCorruptMember(
  node: NodeAddress,
  { cluster, healthTimeoutSeconds, log }: Pick<OperationOptions, "cluster" | "healthTimeoutSeconds" | "log">,
  talosctl: Talosctl,
): Promise<void> {
  const state = await readEtcd(cluster, talosctl);
  const alarm = alarmIn(state, cluster.name);
  if (!alarm) return;
  const [id, ...more] = corruptIds(state.members);
  const voters = state.members.filter(({ votes }) => votes);
  const witness = voters[0]?.node;
  if (!witness) throw alarm;
  const members = await talosctl.etcdMembers(witness);
  const own = members.find(({ hostname }) => hostname === shortName(node.name));
  // If the node has no member and the alarm's member is gone too, assume that an interrupted run has removed it. The
  // alarm outlasts its member.
  const isOwn = own ? own.id === id : !members.some((member) => member.id === id);
  if (!id || more.length > 0 || !isOwn || 2 * voters.length <= members.filter(({ learner }) => !learner).length) {
    const nodes = [...cluster.nodes, { ...node, role: "controlplane" as const }];
    const all = own ? await readEtcd({ ...cluster, nodes }, talosctl) : state;
    throw alarmIn(all, cluster.name) ?? alarm;
  }
  log(`etcd has the alarm CORRUPT: removing the member of ${node.name}, and disarming the alarm`);
  // Retry, because etcd refuses removals for some seconds after an election.
  await requireWithin(healthTimeoutSeconds, async () => {
    const isMember = (await talosctl.etcdMembers(witness)).some((member) => member.id === id);
    if (isMember) await talosctl.removeEtcdMember(witness, id);
    const status = await talosctl.etcdStatus(witness);
    if (!status?.votes) throw new Error(`etcd on ${witness.name} has no leader`);
    if (corruptIds([status]).every((each) => each === id)) await talosctl.disarmEtcd(witness);
  });
}
