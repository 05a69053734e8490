/** Formats downstream clusters for the summary and for `status --json`. Pure functions. */
import { etcdText } from "../../../cli/summary/etcd-text.ts";
import type { PlannedCluster } from "../../../cli/summary/feature-text.ts";
import type { ClusterSummary } from "../../../cli/summary/stack-summary.ts";
import { vmIdRange } from "../../../model/reserved-vm-ids.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { backupText } from "../../backups/cli/backup-status.ts";
import { itemText } from "../../backups/cli/data-status.ts";
import { itemId } from "../../backups/operations/data/record.ts";
import { planDownstreamAddresses } from "../plan/network/downstream.ts";

export function downstreamLines({
  name,
  state,
  addons = [],
  nodes,
  etcd,
  backup,
  data,
}: ClusterSummary["downstream"][number]): string[] {
  const lists = (["delivered", "pending", "failed"] as const).flatMap((wanted) => {
    const names = addons.filter((addon) => addon.state === wanted).map((addon) => addon.name);
    return names.length > 0 ? [`${name}: add-ons ${wanted}: ${names.join(", ")}`] : [];
  });
  const inside = nodes ? [...nodes.map(nodeLine), `etcd: ${etcdText(etcd) || "unknown"}`] : [];
  if (backup) inside.push(`backup: ${backupText(backup)}`);
  for (const item of data?.items ?? []) inside.push(`last backup of ${itemId(item)}: ${itemText(item)}`);
  return [...[state, ...inside].map((text) => `${name}: ${text}`), ...lists];
}

function nodeLine({
  name,
  state,
  versions,
}: NonNullable<ClusterSummary["downstream"][number]["nodes"]>[number]): string {
  return `${name} is ${state}, Talos ${versions?.talos ?? "unknown"}, Kubernetes ${versions?.kubernetes ?? "unknown"}`;
}

export function plannedClusters({ config: { id, downstream } }: ClusterPlan): PlannedCluster[] {
  if (!downstream) return [];
  return Object.entries(planDownstreamAddresses(downstream).plans).map(([name, addresses]) => {
    const planned = { name, addresses, nodeRange: addresses.nodeRange };
    const cluster = downstream.clusters[name];
    if (cluster?.infrastructure !== "proxmox") return planned;
    const { start, end } = vmIdRange(id, cluster.id, cluster.vmIdCount);
    return { ...planned, vmIds: [start, end] };
  });
}
