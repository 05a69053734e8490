import type { Properties } from "../protocol/properties.ts";
import type { DataCenter } from "./datacenter.ts";
import type { VmState } from "./state.ts";

/**
 * Settings of a network device that Proxmox changes in a running VM. It replaces the device or disconnects it briefly.
 * The provider does not restart the VM.
 * Source: github.com/proxmox/qemu-server: src/PVE/QemuServer.pm (`vmconfig_update_net`, `print_netdevice_full`);
 * github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmUpdate`).
 */
const interrupting = ["bridge", "firewall", "macAddress", "model", "mtu", "queues", "trunks", "vlanId"];

/** MTU of bridges without VLAN. */
export const bridgeMtu = 9000;

/** Returns why Proxmox cannot create a network device; undefined if it can. */
export function mtuProblem({ state }: DataCenter, config: Properties): string | undefined {
  const { applied } = state.sdn;
  for (const [index, { bridge, mtu = 0 }] of (config.networkDevices ?? []).entries()) {
    const zone = applied[`zone/${applied[`vnet/${bridge}`]?.config.zone}`];
    const limit = zone?.config.mtu ?? bridgeMtu;
    if (mtu > limit) return `netdev net${index}: MTU '${mtu}' is bigger than the bridge MTU '${limit}'`;
  }
  return undefined;
}

/** Returns whether this change interrupts the network of a running VM for some seconds. */
export function interruptsNetwork(before: Properties, after: Properties): boolean {
  const [old = [], next = []]: Properties[][] = [before.networkDevices, after.networkDevices];
  return old.some((device, index) => interrupting.some((name) => (device[name] || "") !== (next[index]?.[name] || "")));
}

/** Returns whether the firewall of a VM drops all packets, because it has no rules. */
export function isIsolated({ state }: DataCenter, { vmId, config }: VmState): boolean {
  const { options, rules = [] } = state.firewall[`vm/${vmId}`] ?? {};
  const isFiltered = (config.networkDevices ?? []).some(({ firewall }: Properties) => firewall);
  return isFiltered && options?.enabled === true && options.inputPolicy !== "ACCEPT" && rules.length === 0;
}
