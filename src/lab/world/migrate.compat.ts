import { valueAt } from "../../config/schema-tree.ts";
import { identityOf } from "../proxmox/vm-identity.ts";
import type { WorldState } from "./state.ts";

/** Adds what an earlier version of the lab did not store. Leaves a current state unchanged. */
export function migrate({ parts: { talos, proxmox } }: WorldState): void {
  for (const machine of Object.values(talos?.machines ?? {})) {
    // API servers were not simulated: every running control plane had a ready one.
    if (machine.phase !== "running" || machine.active?.role !== "controlplane" || machine.staticPods) continue;
    machine.apiServer ??= { version: "", boots: machine.boots, stopsAtMs: 0, readyAtMs: 0 };
  }
  // Devices were not simulated. Without its port, the guest agent would keep the next boot from finishing.
  for (const { vmId, config } of Object.values(proxmox?.vms ?? {})) {
    const { hardware } = talos?.machines[`vm/${vmId}`] ?? {};
    if (hardware && valueAt(config, ["agent", "enabled"])) hardware.devices ??= ["org.qemu.guest_agent.0"];
  }
  // VMs had no UUID.
  for (const vm of Object.values(proxmox?.vms ?? {})) {
    vm.identity = identityOf(vm);
    const { hardware } = talos?.machines[`vm/${vm.vmId}`] ?? {};
    if (hardware) hardware.uuid ??= vm.identity.uuid;
  }
  // Pools were stored with their members.
  if (proxmox && !Array.isArray(proxmox.pools)) proxmox.pools = Object.keys(proxmox.pools);
}
