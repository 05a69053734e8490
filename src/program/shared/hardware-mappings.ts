import { Pci } from "@muhlba91/pulumi-proxmoxve/hardware/mapping/pci.js";
import { Usb } from "@muhlba91/pulumi-proxmoxve/hardware/mapping/usb.js";
import type { SharedConfig } from "../../config/index.ts";
import type { GroupProvider } from "../../proxmox/group-providers.ts";

/** Creates resource mappings: names for devices of the hosts, so that VMs can use them without root's password. */
export function hardwareMappings({ proxmox }: SharedConfig, { hosts, suffix, provider }: GroupProvider): void {
  // After a failed creation, this comment tells Orrery's mapping from an administrator's. Changes of the comment are
  // ignored, because mappings that are already deployed might not have it.
  const comment = "created by Orrery";
  const opts = { provider, ignoreChanges: ["comment"] };
  const inGroup = <T extends { host: string }>(mappings: Record<string, T[]>) =>
    Object.entries(mappings).flatMap(([name, all]) => {
      const maps = all.filter(({ host }) => hosts.includes(host)).map(({ host, ...map }) => ({ node: host, ...map }));
      return maps.length > 0 ? { name, comment, maps } : [];
    });
  for (const args of inGroup(proxmox.pciMappings)) new Pci(`mapping-${args.name}${suffix}`, args, opts);
  for (const args of inGroup(proxmox.usbMappings)) new Usb(`mapping-${args.name}${suffix}`, args, opts);
}
