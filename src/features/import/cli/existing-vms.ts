/** Finds the VMs of running nodes on the Proxmox hosts. All requests only read. */

import type { NodePlan } from "../../../model/facts.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { sizeGiBIn } from "../../../proxmox/vms/manual-settings.ts";
import { isPodVolume } from "../../../proxmox/vms/vm-changes.ts";

export interface ListedGuest {
  type: string;
  vmid: number;
  node: string;
  name?: string;
  template?: number;
  status?: string;
  pool?: string;
}

export interface ExistingVm {
  vmId: number;
  host: string;
  name: string;
  /** Of all sockets. */
  cores: number;
  /** @default 1 */
  sockets?: number;
  memoryMiB: number;
  /** The disk that boots comes first. */
  disksGiB: number[];
  /** By their keys, such as `net0`. */
  networks: Record<string, { macAddress: string; bridge: string; vlanId?: number }>;
}

export function listedGuests(api: ProxmoxApi): Promise<ListedGuest[]> {
  return api.call("GET", "/cluster/resources?type=vm");
}

/**
 * Returns the hosts of the VMs in a site with several groups, by node. A deployed VM stays on its host when hosts
 * are added, and only the lost state has recorded that host.
 * The provider only searches the planned group. Omits VMs that have copies.
 */
export async function hostsOfVms(api: ProxmoxApi, nodes: readonly NodePlan[]): Promise<Map<string, string>> {
  if (api.groups.length < 2) return new Map();
  const guests = await listedGuests(api);
  return new Map(
    nodes.flatMap(({ name, vm }) => {
      const [only, ...copies] = guests.filter((guest) => guest.vmid === vm?.vmId && guest.name === name);
      return only && copies.length === 0 ? [[name, only.node]] : [];
    }),
  );
}

/** Returns the running VMs. A stopped copy of a VM can have its MAC address. */
export async function runningVms(api: ProxmoxApi, guests: ListedGuest[]): Promise<ExistingVm[]> {
  const vms: ExistingVm[] = [];
  for (const guest of guests.filter(({ type, status }) => type === "qemu" && status === "running")) {
    vms.push(vmOf(guest, await api.call("GET", `/nodes/${guest.node}/qemu/${guest.vmid}/config`)));
  }
  return vms;
}

/** Source of the formats: pve.proxmox.com/pve-docs/qm.conf.5.html. */
export function vmOf({ vmid, node, name = "" }: ListedGuest, config: Record<string, string | number>): ExistingVm {
  const entries = Object.entries(config).map(([key, value]) => [key, String(value)] as const);
  const option = (text: string, key: string) => new RegExp(`(?:^|,)${key}=([^,]*)`).exec(text)?.[1];
  const order = option(String(config.boot ?? ""), "order")?.split(";") ?? [];
  const rank = (key: string) => (order.includes(key) ? order.indexOf(key) : order.length);
  const disks = entries
    .filter(([key, text]) => /^(scsi|virtio|sata|ide)\d+$/.test(key) && option(text, "media") !== "cdrom")
    .filter(([, text]) => !isPodVolume(text))
    .toSorted(([a], [b]) => rank(a) - rank(b) || a.localeCompare(b, "en", { numeric: true }));
  const networks = entries
    .filter(([key]) => /^net\d+$/.test(key))
    .map(([key, text]) => {
      const macAddress = /([0-9a-f]{2}:){5}[0-9a-f]{2}/i.exec(text)?.[0].toLowerCase();
      return [key, { macAddress, bridge: option(text, "bridge"), vlanId: Number(option(text, "tag")) || undefined }];
    });
  const memory = String(config.memory ?? 512);
  const sockets = Number(config.sockets ?? 1);
  return {
    vmId: vmid,
    host: node,
    name,
    cores: Number(config.cores ?? 1) * sockets,
    ...(sockets > 1 ? { sockets } : {}),
    memoryMiB: Number(option(memory, "current") ?? memory),
    disksGiB: disks.map(([, text]) => sizeGiBIn(option(text, "size"))).filter((size) => size > 0),
    networks: Object.fromEntries(networks),
  };
}
