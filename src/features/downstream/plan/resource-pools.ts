/** The resource pools of Proxmox VE that the machines of downstream clusters are in. Pure functions. */
import type { DownstreamConfig, Problem, SharedConfig } from "../../../config/index.ts";
import { pathOf } from "../../../config/problems.ts";

/** The part of a cluster's plan that has the pools. */
interface Planned {
  downstream?: { settings: DownstreamConfig };
}

/** Returns undefined if the cluster's machines are in no pool. */
export function machinePoolOf({ downstream }: Planned, cluster: string): string | undefined {
  return downstream?.settings.clusters[cluster]?.resourcePool ?? (downstream?.settings.proxmox?.pool || undefined);
}

/** Returns the pools that single clusters name. */
export function ownPools({ downstream }: Planned): string[] {
  return [
    ...new Set(Object.values(downstream?.settings.clusters ?? {}).flatMap(({ resourcePool }) => resourcePool ?? [])),
  ];
}

/** A TenantCluster has no field for a pool, because its tenant could name that of a neighbor. */
export function canHaveOwnPool(downstream: DownstreamConfig | undefined, name: string): boolean {
  const { infrastructure, createdBy, writeAs = downstream?.writeAs } = downstream?.clusters[name] ?? {};
  return infrastructure === "proxmox" && createdBy !== "tenant" && writeAs !== "tenant-cluster";
}

/** @param downstream with the default pools */
export function ownPoolProblems(downstream: DownstreamConfig, { proxmox }: SharedConfig): Problem[] {
  return Object.entries(downstream.clusters).flatMap(([name, { resourcePool: value }]): Problem | [] => {
    if (value === undefined) return [];
    const path = pathOf(["downstream", "clusters", name, "resourcePool"]);
    if (!canHaveOwnPool(downstream, name)) {
      return { path, value, message: "only works on Proxmox VE, and not for a TenantCluster", hint: "remove it" };
    }
    const taken = [proxmox.pool, downstream.proxmox?.templatePool].find((pool) => `${pool}/`.startsWith(`${value}/`));
    const message = "would give the tokens of this cluster access to the nodes or templates of the site";
    return taken ? { path, value, message, allowed: `a pool that doesn't contain ${taken}` } : [];
  });
}
