/** Selects the infrastructure of a node: bare metal or Proxmox VE. */
import type { NodePlan } from "../model/facts.ts";
import { proxmox } from "../proxmox/proxmox.ts";
import type { OwnMachines } from "./infrastructure.ts";
import { metal } from "./metal.ts";

export function machinesOf(node: NodePlan): OwnMachines {
  return node.metal ? metal : proxmox;
}
