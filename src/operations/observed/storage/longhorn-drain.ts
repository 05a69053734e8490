/**
 * Predicts whether Longhorn allows the drain of a node. Longhorn keeps a PodDisruptionBudget that allows no eviction on
 * every node, and deletes it after a cordon unless a volume needs the node.
 * Source: github.com/longhorn/longhorn-manager, 5ddaa369: controller/instance_manager_controller.go
 * (`canDeleteInstanceManagerPDB`), controller/node_controller.go (`shouldEvictReplica`), datastore/longhorn.go
 * (`ListVolumePDBProtectedHealthyReplicasRO`).
 */
import { type Kubectl, listType } from "../../clients/kubectl.ts";
import type { NamespacedObject } from "../../clients/objects.ts";
import type { LonghornNode, LonghornVolume, Replica } from "./volume-longhorn.ts";

export interface LonghornState {
  policy: string;
  replicas: Replica[];
  volumes: LonghornVolume[];
  nodes: LonghornNode[];
}

/** The behavior of an operator's disruption budget during a drain. */
export interface BudgetOutlook {
  /** True if the operator is expected to allow the eviction once the node is cordoned. */
  isReleased: boolean;
  /** The data that the budget protects, and the user's next step. @default it only prevents an outage */
  protection?: string;
}

export async function readDrainPolicy(kubectl: Kubectl): Promise<string> {
  const settings = await listType<NamespacedObject & { value?: string }>(kubectl, "settings.longhorn.io");
  return (
    settings.find(({ metadata }) => metadata.name === "node-drain-policy")?.value || "block-if-contains-last-replica"
  );
}

export async function readLonghornState(kubectl: Kubectl): Promise<LonghornState> {
  const [policy, replicas, volumes, nodes] = await Promise.all([
    readDrainPolicy(kubectl),
    listType<Replica>(kubectl, "replicas.longhorn.io"),
    listType<LonghornVolume>(kubectl, "volumes.longhorn.io"),
    listType<LonghornNode>(kubectl, "nodes.longhorn.io"),
  ]);
  return { policy, replicas, volumes, nodes };
}

/**
 * Predicts whether Longhorn's drain policy lets a node be drained, or keeps it for the replicas on it.
 * @param others the other nodes that are ready and not cordoned
 */
export function longhornOutlook(state: LonghornState, node: string, others: string[]): BudgetOutlook {
  const { policy, volumes } = state;
  const byVolume = Map.groupBy(state.replicas, ({ spec }) => spec.volumeName);
  const replicasOn = ({ metadata }: LonghornVolume, nodes: string[]): Replica["spec"][] =>
    (byVolume.get(metadata.name) ?? []).map(({ spec }) => spec).filter(({ nodeID = "" }) => nodes.includes(nodeID));
  // A replica that has never started has no data.
  const isLast = (volume: LonghornVolume): boolean =>
    replicasOn(volume, [node]).some(({ healthyAt, failedAt }) => healthyAt || failedAt) &&
    !replicasOn(volume, others).some(({ healthyAt, failedAt }) => healthyAt && !failedAt);
  const held = volumes.filter((volume) => {
    if (policy === "always-allow") return false;
    if (policy === "block-for-eviction") return replicasOn(volume, [node]).length > 0;
    // A replica only keeps running after the drain if another node uses its volume.
    const isUsedElsewhere = (volume.status?.currentNodeID || node) !== node;
    return isLast(volume) && (policy !== "allow-if-replica-is-stopped" || isUsedElsewhere);
  });
  if (held.length === 0) return { isReleased: true, protection: delayOf(volumes, node) };

  if (policy.startsWith("block-for-eviction")) {
    const targets = state.nodes.filter(({ metadata, spec }) => others.includes(metadata.name) && spec?.allowScheduling);
    const stuck = held.filter((volume) =>
      targets.every(({ metadata }) => replicasOn(volume, [metadata.name]).length > 0),
    );
    const [named, next] =
      stuck.length > 0 ? [stuck, "add a node for them"] : [held, "raise `rollout.drainTimeoutSeconds`"];
    const protection = `Longhorn must first move the replicas of ${namesOf(named)} off ${node} (${next})`;
    return { isReleased: stuck.length === 0, protection };
  }
  const otherwise =
    policy === "allow-if-replica-is-stopped" ? "stop the pods that use it" : "see docs/upgrade.md#disruption-budgets";
  return {
    isReleased: false,
    protection: `${node} has Longhorn's last available replica of ${namesOf(held)} (add a replica on another node, or ${otherwise})`,
  };
}

/** Explains a drain that has failed although no replica needs the node. */
function delayOf(volumes: LonghornVolume[], node: string): string {
  const attached = volumes.filter(({ status }) => status?.currentNodeID === node);
  return attached.length > 0
    ? `Longhorn has not detached ${namesOf(attached)} from ${node} (stop the remaining pods, or end the attachment in Longhorn)`
    : `Longhorn has not released ${node} (check the log of longhorn-manager on that node)`;
}

function namesOf(volumes: LonghornVolume[]): string {
  const names = volumes.map(({ metadata, status }) => {
    const { namespace, pvcName } = status?.kubernetesStatus ?? {};
    return pvcName ? `${namespace}/${pvcName}` : metadata.name;
  });
  return `the ${names.length > 1 ? "volumes" : "volume"} ${names.sort().join(", ")}`;
}
