import type { SharedConfig } from "../../config/index.ts";
import { familyOf } from "../../model/ranges.ts";
import type { ProxmoxApi } from "../../proxmox/api.ts";

type Settings = Pick<SharedConfig, "sdn" | "proxmox">;

/**
 * Returns the peers of the EVPN controller: `sdn.peers`, or else one address of each host. With two addresses of one
 * host, Proxmox VE would make that host a BGP neighbor of itself, which FRR rejects.
 * Source: github.com/proxmox/pve-network, 1.3.0: src/PVE/Network/SDN/Controllers/EvpnPlugin.pm, Frr.pm (`apply`).
 * @param deployed the controller's current peers, which are kept because the tunnels can use any of them
 */
export function evpnPeers({ sdn, proxmox: { hosts } }: Settings, deployed: readonly string[] = []): string[] {
  const peersOf = (host: string): string[] => {
    const addresses = hosts[host]?.addresses ?? [];
    const kept = addresses.filter((address) => deployed.includes(address));
    if (kept.length > 0) return kept;
    const family = deployed.length > 0 && deployed.every((peer) => familyOf(peer) === "ipv6") ? "ipv6" : "ipv4";
    return [...addresses.filter((address) => familyOf(address) === family), ...addresses].slice(0, 1);
  };
  return sdn?.peers ?? Object.keys(hosts).sort().flatMap(peersOf);
}

/** Returns the peers of the controller in Proxmox VE, by which an import recognizes it. */
export async function runningPeers({ sdn }: Settings, api: ProxmoxApi): Promise<string[] | undefined> {
  if (!sdn || sdn.peers) return undefined;
  const all = await api.call<{ controller: string; peers?: string }[]>("GET", "/cluster/sdn/controllers");
  return all.find(({ controller }) => controller === sdn.controller)?.peers?.split(/[,;\s]+/);
}

export function zoneWarnings({ proxmox }: Settings, peers: readonly string[]): string[] {
  const repeated = Object.entries(proxmox.hosts).flatMap(([host, { addresses }]) =>
    addresses.filter((address) => peers.includes(address)).length > 1 ? host : [],
  );
  if (repeated.length === 0) return [];
  return [
    `the EVPN has several peer addresses of ${repeated.join(", ")}, so each SDN change restarts FRR there; set sdn.peers to the vxlan-local-tunnelip in /etc/network/interfaces.d/sdn of each host`,
  ];
}
