/** The settings that Orrery writes into the firewall of a node's VM. */
import type { ProxmoxApi } from "../api.ts";
import type { Rule } from "./rules.ts";

export function nodeRule(securityGroup: string): Rule {
  return { type: "group", action: securityGroup, comment: "what may reach the nodes" };
}

/**
 * Enables the firewall of a VM. This is needed after a lost VM was created again: a refresh finds no rules, but keeps
 * the options in the state, so the provider would not set them.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/firewall/options.go (`optionsRead`).
 */
export async function enableVmFirewall(api: Pick<ProxmoxApi, "call">, host: string, vmId: number): Promise<void> {
  const options = { enable: "1", policy_in: "DROP", policy_out: "ACCEPT", ipfilter: "0", ndp: "1", radv: "0" };
  await api.call("PUT", `/nodes/${host}/qemu/${vmId}/firewall/options`, options);
}
