/** Names, sizes and patches of the groups of machines in a downstream cluster. */
import type { WorkerBounds } from "../../../config/downstream-nodes.ts";
import type { DownstreamClusterConfig } from "../../../config/index.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { defaultPool, inUse, type MachineGroup, type MachineGroups, poolsOf } from "../../../model/machine-groups.ts";

/** The inverse of `groupName`. If each host has its own group, the result includes the host. */
export function poolKey({ name }: Pick<MachineGroup, "name">): string {
  return /^workers-(.+)/.exec(name)?.[1] ?? defaultPool;
}

export function groupsOf({
  config,
  groups,
}: {
  config: DownstreamClusterConfig;
  groups?: MachineGroups;
}): MachineGroups {
  return groups ?? poolsOf(config);
}

export function boundsOf({ replicas }: Pick<MachineGroup, "replicas">): WorkerBounds {
  return typeof replicas === "number" ? { min: replicas, max: replicas } : replicas;
}

/** Includes all machines that the autoscaler can create. */
export function mostMachines(groups: readonly MachineGroup[]): number {
  return groups.reduce((sum, group) => sum + boundsOf(group).max, 0);
}

/** Returns the patches of the stack file for each group that can have machines. */
export function patchesByGroup(config: DownstreamClusterConfig): DownstreamClusterConfig["patches"][] {
  return inUse(poolsOf(config)).map(({ settings }) => [...config.patches, ...(settings.patches ?? [])]);
}

export function isAutoscaled(config: Parameters<typeof poolsOf>[0]): boolean {
  return poolsOf(config).some(({ replicas }) => typeof replicas !== "number");
}

/** Recognizes the MachineDeployment of a further pool by the names that Orrery gives to it and to its template. */
export function isPool({
  kind,
  metadata,
  spec,
}: {
  kind?: string;
  metadata?: KubernetesObject["metadata"];
  spec?: unknown;
}): boolean {
  if (kind !== "MachineDeployment" || !metadata?.name.startsWith(`${metadata.namespace}-workers-`)) return false;
  const template = String(valueAt(spec, ["template", "spec", "infrastructureRef", "name"]));
  return /^(.+)-[0-9a-f]{8}$/.exec(template)?.[1] === metadata.name;
}
