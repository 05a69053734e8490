/** The state of etcd for `status`, `report` and `doctor`. */
import { ClusterTools, type RunningCluster } from "../clients/cluster-tools.ts";
import { alarmTypes } from "../clients/etcd-status.ts";
import { type Advice, adviceFor } from "./advice.ts";
import { readEtcd } from "./members.ts";

export interface EtcdSummary {
  /** `NOSPACE`, `CORRUPT`, both or none. */
  alarms: string[];
  /** The members that have answered. `quotaBytes` is absent if the quota is disabled. */
  members: { node: string; isLeader: boolean; sizeBytes: number; usedBytes: number; quotaBytes?: number }[];
  /** @default etcd needs no attention */
  advice?: Advice;
}

/** Reads the members' database sizes, and advice if they need any; undefined if no member answers. */
export async function readEtcdSummary(cluster: RunningCluster): Promise<EtcdSummary | undefined> {
  const state = await new ClusterTools(cluster)
    .use(({ talosctl }) => readEtcd(cluster, talosctl))
    .catch(() => undefined);
  if (!state?.members.length) return undefined;
  const members = state.members.map(({ node, isLeader, sizeBytes, usedBytes, quotaBytes }) => ({
    ...{ node: node.name, isLeader, sizeBytes, usedBytes },
    ...(Number.isFinite(quotaBytes) ? { quotaBytes } : {}),
  }));
  const advice = adviceFor(state, cluster.name);
  return { alarms: alarmTypes(state.members), members, ...(advice ? { advice } : {}) };
}
