import type { SharedConfig } from "../../src/config/index.ts";
import { imageStorageOf } from "../../src/config/shared.ts";
import type { GroupProvider } from "../../src/proxmox/group-providers.ts";

/** A location that stores an image: a host's own storage, or a storage that several hosts share. */
export interface ImageLocation {
  /** `resources` for a shared storage, `local-pve01` for a host's own. */
  name: string;
  storage: string;
  /** Host that downloads the file. */
  through: string;
  hosts: string[];
}

/**
 * Returns the locations that need a copy of a boot image: one for each shared storage of a group of hosts with one API
 * endpoint, and one for each other host.
 */
export function imageLocations(
  proxmox: SharedConfig["proxmox"],
  groups: readonly GroupProvider[] = [],
): ImageLocation[] {
  const locations = new Map<string, ImageLocation>();
  for (const host of Object.keys(proxmox.hosts).sort()) {
    const storage = imageStorageOf(proxmox, host);
    const name = proxmox.storages[storage]?.shared ? sharedName(storage, host, groups) : `${storage}-${host}`;
    const known = locations.get(name);
    if (known) known.hosts.push(host);
    else locations.set(name, { name, storage, through: host, hosts: [host] });
  }
  return [...locations.values()];
}

/**
 * Returns the locations that the state has, but that the stack file no longer leads to. Their files must stay, because
 * VMs have them in their drives until their cluster's next `up`. And if a storage is newly marked as shared, its former
 * per-host copies are the very file that is still in use.
 * @param exists whether the state has a resource for a location
 */
export function formerLocations(
  proxmox: SharedConfig["proxmox"],
  current: readonly ImageLocation[],
  exists: (name: string) => boolean,
  groups: readonly GroupProvider[] = [],
): ImageLocation[] {
  const hosts = Object.keys(proxmox.hosts);
  const possible = Object.keys(proxmox.storages).flatMap((storage) => [
    ...[...Map.groupBy(hosts, (host) => sharedName(storage, host, groups))].map(([name, members]) => ({
      name,
      storage,
      through: members[0] ?? "",
      hosts: members,
    })),
    ...hosts.map((host) => ({ name: `${storage}-${host}`, storage, through: host, hosts: [host] })),
  ]);
  return possible.filter(({ name }) => !current.some((location) => location.name === name) && exists(name));
}

/** Picks an online host for each location. A location without one is dropped, unless the state has its file. */
export function reachableLocations(
  proxmox: SharedConfig["proxmox"],
  locations: readonly ImageLocation[],
  exists: (name: string) => boolean,
): ImageLocation[] {
  return locations.flatMap((location) => {
    const through = location.hosts.find((host) => !proxmox.hosts[host]?.offline);
    if (through !== undefined) return { ...location, through };
    return exists(location.name) ? location : [];
  });
}

/**
 * Names the location on a shared storage. A group of hosts is named after one of its hosts, and `<storage>-<host>`
 * already stands for that host's local storage. The word "shared" keeps the two names apart.
 */
function sharedName(storage: string, host: string, groups: readonly GroupProvider[]): string {
  const suffix = groups.find(({ hosts }) => hosts.includes(host))?.suffix;
  return suffix ? `${storage}-shared${suffix}` : storage;
}
