/**
 * Talos' control plane provider removes each member from etcd whose name is not the host name of a machine. The Proxmox
 * provider reports the name of the ProxmoxMachine, which differs from that of a control plane's Machine.
 * Source: github.com/siderolabs/cluster-api-control-plane-provider-talos, v0.5.13: controllers/etcd.go (`auditEtcd`).
 */
import type { KubernetesObject } from "../../talos/interface.ts";
import type { World } from "../../world/world.ts";
import type { MachineState } from "../state.ts";

/** Returns whether an object creates control planes that the provider does not recognize in etcd. */
export function misnamesMembers({ spec }: KubernetesObject): boolean {
  const source = spec.controlPlaneConfig?.controlplane?.hostname?.source;
  return spec.infrastructureTemplate?.kind === "ProxmoxMachineTemplate" && source === "MachineName";
}

/** Removes misnamed members. etcd refuses to remove its last one. @param machines that all have a node */
export function auditEtcd(world: World, machines: [string, MachineState][]): void {
  for (const [name, machine] of machines) {
    const members = machines.filter(([, { member }]) => member !== "removed");
    if (machine.member !== "misnamed" || members.length === 1) continue;
    machine.member = "removed";
    world.record("machine.remove-member", name);
  }
}
