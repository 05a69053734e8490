/** Groups of equal machines in a downstream cluster: its control planes, and each MachineDeployment. Pure functions. */
import type { PoolSettings, WorkerBounds } from "../config/downstream-nodes.ts";
import type { DownstreamClusterConfig } from "../config/index.ts";
import type { NodePlan } from "./facts.ts";

export interface MachineGroup extends Pick<DownstreamClusterConfig, "cores" | "memoryMiB" | "diskGiB"> {
  /** Follows the cluster's name in the names of its objects: `control-plane`, `workers` or `workers-gpu`. */
  name: string;
  role: NodePlan["role"];
  pool: string;
  /** Path of its settings below the cluster. */
  keys: string[];
  settings: PoolSettings;
  replicas: number | WorkerBounds;
  /** Proxmox hosts for the machines. @default the cluster's hosts */
  hosts?: string[];
  /** Storage for their disks. @default the cluster's storage */
  storage?: string;
  /** Host whose own VM template is cloned. @default the template of the first host */
  templateHost?: string;
}

/**
 * Name of the worker pool of a cluster that defines no pools. This pool's MachineDeployment exists in every cluster,
 * possibly with 0 replicas.
 */
export const defaultPool = "wk";

/** Prefixes of VM tags. They cannot collide with the name of a cluster, which has no underscore. */
export const tagPrefixes = { pool: "pool_", templateHost: "host_" } as const;

export type MachineGroups = [controlPlanes: MachineGroup, ...workers: MachineGroup[]];

export function groupName(pool: string): string {
  return pool === defaultPool ? "workers" : `workers-${pool}`;
}

/** Returns the groups as the stack file has them. */
export function poolsOf(config: DownstreamClusterConfig): MachineGroups {
  const { controlPlanes, workers } = config;
  const group = (pool: string, keys: string[], settings: PoolSettings): MachineGroup => {
    const { cores = config.cores, memoryMiB = config.memoryMiB, diskGiB = config.diskGiB, storage } = settings;
    const { count = pool === defaultPool ? 2 : 1, min, max } = settings;
    const replicas = min === undefined || max === undefined ? count : { min, max };
    const hosts = settings.hosts && [...new Set(settings.hosts)];
    return {
      name: groupName(pool),
      role: "worker",
      pool,
      keys,
      settings,
      replicas,
      cores,
      memoryMiB,
      diskGiB,
      hosts,
      storage,
    };
  };
  const counted = (value: number | PoolSettings): PoolSettings =>
    typeof value === "number" ? { count: value } : value;
  return [
    { ...group("cp", ["controlPlanes"], counted(controlPlanes)), name: "control-plane", role: "controlplane" },
    ...(hasPools(workers)
      ? Object.entries({ [defaultPool]: { count: 0 }, ...workers }).map(([pool, each]) =>
          group(pool, ["workers", pool], each),
        )
      : [group(defaultPool, ["workers"], counted(workers))]),
  ];
}

export function hasPools(workers: DownstreamClusterConfig["workers"]): workers is Record<string, PoolSettings> {
  return typeof workers === "object" && typeof workers.min !== "number";
}

/** Returns the groups that can have machines. */
export function inUse(groups: readonly MachineGroup[]): MachineGroup[] {
  return groups.filter(({ replicas }) => replicas !== 0);
}
