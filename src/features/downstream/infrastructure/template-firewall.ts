/**
 * The firewall of a VM template. Each clone gets a copy, which later changes of the template do not reach. So other rules
 * need another template, and thereby new machines. A security group would avoid that, but its deletion would cut off all
 * machines that Git or a tenant has not replaced yet.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/API2/Qemu.pm (`clone_vmfw_conf`);
 * github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: internal/service/vmservice/utils.go
 * (`shouldUpdateNetworkDevices`: the provider overwrites a device, and its flag `firewall`, unless it matches the machine's).
 */

import type { Client } from "../../../proxmox/group-access.ts";
import { sha256 } from "../../../util/checksums.ts";

export interface TemplateFirewall {
  /** The network device of the machines. */
  device: { bridge: string; mtu: number; vlanId?: number };
  /** The rules of the machines. The comments differ. */
  rules: { proto?: string; dport?: string; source?: string; dest?: string; comment: string }[];
}

export const firewallTagPrefix = "firewall-";

/** Returns the tag of the templates that have this firewall. */
export function firewallTag(firewall: TemplateFirewall): string {
  return firewallTagPrefix + sha256(JSON.stringify(firewall)).slice(0, 8);
}

/** Adds the missing rules, and then enables the firewall. */
export async function filterTemplate(api: Client, host: string, vmId: string, { rules }: TemplateFirewall) {
  const path = `/nodes/${host}/qemu/${vmId}/firewall`;
  const existing = await api.call<{ comment?: string }[]>("GET", `${path}/rules`);
  // A new rule gets the first position.
  for (const rule of rules.toReversed()) {
    if (existing.some(({ comment }) => comment === rule.comment)) continue;
    await api.call("POST", `${path}/rules`, { type: "in", action: "ACCEPT", enable: "1", ...rule });
  }
  // Does not filter addresses, because Proxmox VE does not know the virtual IP and pods.
  await api.call("PUT", `${path}/options`, { enable: "1", policy_in: "DROP", policy_out: "ACCEPT", ipfilter: "0" });
}
