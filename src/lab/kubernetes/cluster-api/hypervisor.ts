import type { MachineHardware } from "../../talos/interface.ts";

/** Request of Cluster API's infrastructure providers to a hypervisor. */
interface MachineRequest {
  name: string;
  /** Specification of the machine, from the provider's machine template. */
  spec: Record<string, unknown>;
  /** Specification of the infrastructure cluster. */
  cluster: Record<string, unknown>;
}

export interface Hypervisor {
  /** Kinds of its infrastructure clusters and its machine templates. */
  clusterKind: string;
  templateKind: string;
  /** Whether Talos ignores the configuration that the provider passes on, and waits for one. @default false */
  startsInMaintenance?: boolean;
  /** Returns the version in the image of a machine whose Talos the lab does not run. */
  talosVersion?(spec: MachineRequest["spec"]): string | undefined;
  /** Creates a VM and starts it; returns the reason if it cannot. After a final one, the provider never tries again. */
  create(request: MachineRequest): { id: string } | { problem: string; isFinal?: true };
  /** Gives a VM its address, and returns its hardware. @default its VMs have no Talos */
  connect?(id: string, address: string): MachineHardware | undefined;
  /** @default its provider does not report hosts */
  hostOf?(id: string): string | undefined;
  runs(id: string): boolean;
  /** Stops a VM and deletes it, if it exists. Returns the reason if it cannot. */
  remove(id: string): string | undefined;
}
