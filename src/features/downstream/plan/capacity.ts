/**
 * Checks whether the hosts have memory for downstream machines. This only warns, because the provider ignores the VMs
 * that its token cannot list, and a host can have more memory than the stack file sets.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: internal/service/scheduler/vmscheduler.go.
 */

import type { NodePlan } from "../../../model/facts.ts";
import { inUse } from "../../../model/machine-groups.ts";
import { virtualNodesOf } from "../../../program/plan/host-capacity.ts";
import type { Site } from "../../../program/plan/site.ts";
import { machineHosts, placedGroups } from "../infrastructure/cluster-api-hosts.ts";
import { mostMachines } from "./machine-groups.ts";

interface Demand {
  stack: string;
  name: string;
  hosts: string[];
  /** With as many workers as the autoscaler can create. */
  count: number;
  memoryMiB: number;
}

/** @param nodes of the stack, on the hosts where they are or will be */
export function capacityWarnings(stack: string, site: Site, nodes: readonly NodePlan[]): string[] {
  const { hosts } = site.shared.proxmox;
  const demands = demandsOf(site).filter((each) => each.hosts.every((host) => hosts[host]?.memoryMiB !== undefined));
  const own = demands.filter((each) => each.stack === stack);
  if (own.length === 0) return [];
  const left = new Map<string, number>();
  const { memoryPercent = 100 } = site.clusters[stack]?.downstream?.proxmox ?? {};
  const free = (host: string): number =>
    left.get(host) ?? Math.floor(((hosts[host]?.memoryMiB ?? 0) * memoryPercent) / 100);
  const all = Object.keys(site.clusters).flatMap((name) => (name === stack ? nodes : virtualNodesOf(name, site)));
  for (const { vm } of all) if (vm) left.set(vm.host, free(vm.host) - vm.memoryMiB);
  /** Puts each machine on the emptiest host, and returns how many do not fit. */
  const place = (demand: Demand, count: number): number => {
    const [host = ""] = demand.hosts.toSorted((a, b) => free(b) - free(a));
    if (count === 0 || free(host) < demand.memoryMiB) return count;
    left.set(host, free(host) - demand.memoryMiB);
    return place(demand, count - 1);
  };
  for (const other of demands) if (other.stack !== stack) place(other, other.count);
  const placed = own.map((demand) => ({ demand, missing: place(demand, demand.count) }));
  // One change can replace a machine in every cluster at the same time.
  return placed.flatMap(({ demand, missing }) => {
    if (missing === 0 && place(demand, 1) === 0) return [];
    const machines =
      missing > 0
        ? `${missing} of its ${demand.count} machines`
        : "the extra machine that every replacement creates first";
    const rest = demand.hosts.map((host) => `${Math.max(0, free(host))} MiB on ${host}`).join(", ");
    return (
      `the cluster ${demand.name} has no memory for ${machines}: each needs ${demand.memoryMiB} MiB, and the planned VMs leave ${rest}; ` +
      "use fewer workers, give other VMs less memory, or add a host; downstream.proxmox.memoryPercent overcommits memory"
    );
  });
}

/** Returns the downstream clusters on Proxmox VE of all stacks, those with the largest machines first. */
function demandsOf({ shared, clusters }: Site): Demand[] {
  return Object.entries(clusters)
    .flatMap(([stack, { downstream }]) =>
      Object.entries(downstream?.clusters ?? {})
        .filter(([, { infrastructure }]) => infrastructure === "proxmox")
        .flatMap(([name, cluster]) => {
          const place = machineHosts(downstream ?? {}, shared);
          const usual = place.isLocal() ? place.hosts.slice(0, 1) : place.hosts;
          const alike = Map.groupBy(
            inUse(placedGroups(cluster, place)),
            ({ hosts, memoryMiB }) => `${hosts} ${memoryMiB}`,
          );
          return [...alike.values()].flatMap((groups) =>
            groups
              .slice(0, 1)
              .map(({ hosts = usual, memoryMiB }) => ({ stack, name, hosts, count: mostMachines(groups), memoryMiB })),
          );
        }),
    )
    .sort((a, b) => b.memoryMiB - a.memoryMiB);
}
