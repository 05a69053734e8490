/** All infrastructures. docs/contributing.md lists the steps to add one. */
import type { Infrastructure } from "../config/downstream.ts";
import { harvester } from "../features/downstream/infrastructure/harvester.ts";
import type { NodePlan } from "../model/facts.ts";
import { proxmox } from "../proxmox/proxmox.ts";
import type { ClusterApiMachines, OwnMachines } from "./infrastructure.ts";
import { metal } from "./metal.ts";

export function machinesOf(node: NodePlan): OwnMachines {
  return node.metal ? metal : proxmox.own;
}

export const clusterApiMachines: Record<Infrastructure, ClusterApiMachines> = {
  proxmox: proxmox.clusterApi,
  harvester,
};
