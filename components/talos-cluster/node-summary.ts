import type { NodePlan } from "../../model/facts.ts";

/** A node in the outputs of a stack. */
export interface NodeSummary {
  name: string;
  role: "controlplane" | "worker";
  /** Absent for bare metal. */
  host?: string;
  vmId?: number;
  addresses: string[];
}

export function summaryOf({ name, role, vm, addresses }: NodePlan): NodeSummary {
  return { name, role, ...(vm ? { host: vm.host, vmId: vm.vmId } : {}), addresses };
}
