/** Checks whether the hosts have enough capacity for the VMs of all stack files. Pure functions. */

import { type Problem, pathOf, problemIf, sharedKey, stackFileName } from "../../config/index.ts";
import type { NodePlan } from "../../model/facts.ts";
import { placeNode } from "../../talos/nodes/node-placement.ts";
import { planNodes } from "../../talos/nodes/node-plan.ts";
import { sharedStack } from "../names.ts";
import { addressesOf, plannedOnce, type Site } from "./site.ts";

/** @param nodes of the stack, on the hosts where they are or will be */
export function memoryProblems(stack: string, site: Site, nodes: readonly NodePlan[]): Problem[] {
  const { hosts } = site.shared.proxmox;
  const configured = Object.keys(hosts).filter((host) => hosts[host]?.memoryMiB !== undefined);
  if (configured.length === 0) return [];
  const vms = nodes.filter(isVirtual);
  const used = new Set(vms.map(({ vm }) => vm.host));
  return configured.flatMap((host): Problem[] => {
    const memoryMiB = hosts[host]?.memoryMiB ?? 0;
    if (!used.has(host)) return [];
    const needs = Object.keys(site.clusters).flatMap((name) => {
      const all = name === stack ? vms : virtualNodesOf(name, site);
      const needed = all.reduce((sum, { vm }) => sum + (vm.host === host ? vm.memoryMiB : 0), 0);
      return needed > 0 ? { name, needed } : [];
    });
    const total = needs.reduce((sum, { needed }) => sum + needed, 0);
    const shares = needs.map(({ name, needed }) => `${name} ${needed}`).join(", ");
    return problemIf(total > memoryMiB, {
      file: stackFileName(sharedStack),
      path: `${sharedKey}.${pathOf(["proxmox", "hosts", host, "memoryMiB"])}`,
      value: memoryMiB,
      message: `the VMs planned on ${host} need ${total} MiB together (${shares})`,
      allowed: `${total} or more`,
      hint: "or move nodes to other hosts (workers.<pool>.hosts, overrides.<node>.host), or give them less memory",
    });
  });
}

type VirtualNode = NodePlan & { vm: NonNullable<NodePlan["vm"]> };

function isVirtual(node: NodePlan): node is VirtualNode {
  return node.vm !== undefined;
}

export const nodesOf = plannedOnce(
  (stack, config, shared) => planNodes(config, shared, addressesOf(stack, config, shared)).nodes,
);

/** Returns the VMs of a cluster on the hosts where they are or will be. */
export function virtualNodesOf(stack: string, { shared, clusters, guests = [] }: Site): VirtualNode[] {
  const config = clusters[stack];
  if (!config) return [];
  const hosts = new Map(guests.map(({ name, host }) => [name, host]));
  return nodesOf(stack, config, shared)
    .filter(isVirtual)
    .map((node) => {
      const { host = node.vm.host } = placeNode(node, config, shared.proxmox, hosts.get(node.name));
      return { ...node, vm: { ...node.vm, host } };
    });
}
