import type { NodePlan } from "../../src/model/facts.ts";

/** A node of a cluster. */
export interface NodeSummary {
  /** Node name, such as `lunawk01`. */
  name: string;
  /** Talos machine type. */
  role: "controlplane" | "worker";
  /** Proxmox VE host of its VM; undefined for bare metal. */
  host?: string;
  /** ID of its VM; undefined for bare metal. */
  vmId?: number;
  /** IP addresses, without a prefix length. */
  addresses: string[];
}

export function summaryOf({ name, role, vm, addresses }: NodePlan): NodeSummary {
  return { name, role, ...(vm ? { host: vm.host, vmId: vm.vmId } : {}), addresses };
}
