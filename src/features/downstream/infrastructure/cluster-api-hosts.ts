/**
 * Gives the groups of a downstream cluster their hosts. A group clones one template, and Proxmox VE only clones to another
 * host if both disks and the image are on shared storage. Otherwise, each host gets a template and a part of each pool.
 * The first host keeps the names that it would have alone, so further hosts replace none of its machines.
 * Source: github.com/proxmox/qemu-server: src/PVE/API2/Qemu.pm (`check_storage_access_clone`, "VM uses local storage").
 */
import type { DownstreamClusterConfig, DownstreamConfig, SharedConfig } from "../../../config/index.ts";
import { imageStorageOf } from "../../../config/shared.ts";
import { groupName, type MachineGroup, type MachineGroups, poolsOf } from "../../../model/machine-groups.ts";
import { boundsOf } from "../plan/machine-groups.ts";

interface MachineHosts {
  hosts: string[];
  storage: string;
  /** Returns whether a machine on this storage needs a template on its own host. */
  isLocal: (storage?: string) => boolean;
  storageOn: (host: string) => string;
}

export function machineHosts(
  { proxmox }: Pick<DownstreamConfig, "proxmox">,
  { proxmox: site }: SharedConfig,
): MachineHosts {
  const { hosts = Object.keys(site.hosts), storage = site.diskStorage } = proxmox ?? {};
  const [first = ""] = hosts;
  return {
    hosts,
    storage,
    isLocal: (own = storage) =>
      hosts.length > 1 &&
      [own, storage, imageStorageOf(site, first)].some((name) => site.storages[name]?.shared === false),
    storageOn: (host) => (host === first ? storage : (proxmox?.storage ?? site.hosts[host]?.diskStorage ?? storage)),
  };
}

export function placedGroups(config: DownstreamClusterConfig, place: MachineHosts): MachineGroups {
  const [planes, ...pools] = poolsOf(config);
  if (config.infrastructure !== "proxmox") return [planes, ...pools];
  const [host = ""] = planes.hosts ?? place.hosts;
  const workers = pools.flatMap((pool) => (place.isLocal(pool.storage) ? spread(pool, place) : pool));
  const unused = workers.some(({ name }) => name === "workers") ? [] : poolsOf({ ...config, workers: 0 }).slice(1);
  return [place.isLocal(planes.storage) ? onHost(planes, host, place) : planes, ...unused, ...workers];
}

/** Leaves out hosts without a machine, because the autoscaler does not know the size of the nodes in an empty group. */
function spread(pool: MachineGroup, place: MachineHosts): MachineGroup[] {
  const { min, max } = boundsOf(pool);
  const hosts = (pool.hosts ?? place.hosts).slice(0, min);
  return hosts.map((host, index) => {
    const share = (count: number): number => Math.ceil((count - index) / hosts.length);
    return {
      ...onHost(pool, host, place),
      name: host === place.hosts[0] ? pool.name : groupName(`${pool.pool}-${host.toLowerCase()}`),
      replicas: typeof pool.replicas === "number" ? share(min) : { min: share(min), max: share(max) },
    };
  });
}

function onHost(group: MachineGroup, host: string, place: MachineHosts): MachineGroup {
  // If the default storage is local, the cluster itself only allows the first host.
  if (host === place.hosts[0]) return { ...group, hosts: place.isLocal() ? undefined : [host] };
  return { ...group, hosts: [host], templateHost: host, storage: group.storage ?? place.storageOn(host) };
}

/** Returns all storages on which Cluster API creates disks. */
export function machineStorages(downstream: DownstreamConfig, shared: SharedConfig): string[] {
  const { hosts, storage, isLocal, storageOn } = machineHosts(downstream, shared);
  const ofPools = Object.values(downstream.clusters)
    .flatMap(poolsOf)
    .flatMap((pool) => pool.storage ?? []);
  return [...new Set([storage, ...(isLocal() ? hosts.map(storageOn) : []), ...ofPools])];
}
