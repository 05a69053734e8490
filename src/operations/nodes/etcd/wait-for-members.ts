/**
 * Waits for control planes that join a running cluster. Until they vote, etcd tolerates fewer failures than planned.
 */

import { observe } from "../../../model/observation.ts";
import { controlPlanesOf } from "../../clients/cluster-nodes.ts";
import type { OperationOptions } from "../../clients/operation.ts";
import type { EtcdMember, NodeAddress, Talosctl } from "../../clients/talosctl.ts";
import { isMemberOn } from "../../etcd/learners.ts";
import { memberStates } from "../../health/health.ts";
import { waitForVoters } from "../bootstrap.ts";

/**
 * Waits until the joining control plane nodes vote. Skips nodes that are off or have no configuration.
 * @param members etcd's members, as read earlier in the run
 * @param isInstalling whether this run has applied a node's first configuration, so that it can still be rebooting
 * @throws Error if one does not vote in time
 */
export async function waitForJoining(
  { cluster, healthTimeoutSeconds, progress }: Pick<OperationOptions, "cluster" | "healthTimeoutSeconds" | "progress">,
  members: EtcdMember[],
  isInstalling: (node: string) => boolean,
  talosctl: Talosctl,
): Promise<void> {
  const planned = controlPlanesOf(cluster.nodes);
  const voters = planned.filter((node) => members.some((member) => isMemberOn(member, node) && !member.learner));
  const joining: NodeAddress[] = [];
  for (const node of planned.filter((each) => !voters.includes(each))) {
    const stage = await observe(() => talosctl.stage(node));
    if (isInstalling(node.name) || (stage.isKnown && stage.value !== "maintenance")) joining.push(node);
  }
  if (joining.length === 0) return;
  // Don't wait if a member that is being removed is down. etcd accepts no new member until it is gone, and Pulumi only
  // removes nodes after the program has ended.
  const leaving = members.filter((member) => !planned.some((node) => isMemberOn(member, node)));
  if ((await memberStates(leaving, talosctl)).some(({ healthy }) => !healthy)) return;
  const { name, talos } = cluster;
  const controlPlanes = [...voters, ...joining];
  await waitForVoters(
    { cluster: name, talos, controlPlanes, timeoutSeconds: healthTimeoutSeconds },
    talosctl,
    progress,
  );
}
