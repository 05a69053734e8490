/**
 * Finds downstream clusters whose CSI driver reaches the disks of other clusters. To delete its volumes, proxmox-csi needs
 * `Datastore.Allocate`, which also lets its token attach or delete every other disk on that storage. To attach them, it
 * needs `VM.Config.Disk` on the pool of its machines, with which it can move any disk in that pool to its own storage.
 * Source: github.com/proxmox/pve-storage, 9.1.7: src/PVE/Storage.pm (`check_volume_access`);
 * github.com/proxmox/qemu-server: src/PVE/API2/Qemu.pm (`move_vm_disk`).
 */
import type { AddonPlan } from "../../../addons/addon.ts";
import { mergeAddons } from "../../../addons/merge.ts";
import { offersOf } from "../../../addons/plan/offers.ts";
import type { ClusterConfig, SharedConfig } from "../../../config/index.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Answer, Decision } from "../../../model/decisions.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import { unlessAccepted } from "../../../program/plan/guards/accepted-risks.ts";
import { planAddresses } from "../../../program/plan/network/addresses.ts";
import { planNodes } from "../../../talos/nodes/node-plan.ts";
import { defaultPools } from "../infrastructure/cluster-api-access.ts";
import { machineStorages } from "../infrastructure/cluster-api-hosts.ts";
import { unusedAddresses } from "../plan/network/downstream.ts";
import { canHaveOwnPool, machinePoolOf } from "../plan/resource-pools.ts";

const proxmoxCsi = "proxmox-csi";
export const volumeDrivers: readonly string[] = [proxmoxCsi, "harvester-csi"];

/** Stands for the clusters that are not in the stack file, in place of a neighbor's name. */
const unlisted = "any cluster that a tenant creates without an entry";

/** Resources that the clusters with their own stacks use. */
interface Used {
  storages: string[];
  tokens: string[];
}

/** Only the user can create a storage, so a new cluster must choose too. */
export function volumeDecisions(
  plan: ClusterPlan,
  _deployed: unknown,
  _guests: unknown,
  clusters: Record<string, ClusterConfig>,
): Decision[] {
  let used: Used | undefined;
  return Object.entries(plan.config.downstream?.clusters ?? {}).flatMap(([cluster, { createdBy, allowSharedDisks }]) =>
    (plan.downstream?.addons[cluster] ?? [])
      // With `existingSecrets`, the stack delivers no credentials.
      .filter(({ name, secrets }) => volumeDrivers.includes(name) && secrets.length > 0)
      .flatMap((addon): Decision | [] => {
        if (allowSharedDisks) return [];
        const path = `downstream.clusters.${cluster}`;
        const accept = { set: { [`${path}.allowSharedDisks`]: true } };
        const removal = { [`${path}.addons.${addon.name}`]: false };
        const copyFirst = "first copy any volumes to another storage, such as openebs";
        if (createdBy === "tenant") {
          const risk = `the tenant of ${cluster} gets the credentials of ${addon.name}, which reach the disks of other clusters`;
          return { risk, fix: { set: removal, note: `${copyFirst}, and then replace the credentials` }, accept };
        }
        if (addon.name !== proxmoxCsi) return [];
        const neighbors = inseparableFrom(plan, cluster);
        if (neighbors.length > 0) {
          const risk = oneWayRisk(proxmoxCsi, [cluster], "a resource pool", neighbors);
          const note = `${copyFirst}, and then revoke its token; to keep the driver instead, see docs/downstream-clusters.md#volumes-in-a-tenantcluster`;
          const [open] = unlessAccepted(plan.config, `downstream-${proxmoxCsi}`, risk, { set: removal, note });
          // Without the driver, the cluster needs no other storage or token.
          if (open) return open;
        }
        used ??= usedBy(clusters, plan.shared);
        const found = sharedAccess(plan, cluster, addon, used);
        return found ? { ...found, accept } : [];
      }),
  );
}

/** Finds downstream clusters whose drivers reach the disks of a neighbor, which needs no driver for that. */
export function neighborDecisions(
  plan: ClusterPlan,
  _deployed: unknown,
  _guests: unknown,
  clusters: Record<string, ClusterConfig>,
): Decision[] {
  const { config, downstream } = plan;
  const entries = config.downstream?.clusters ?? {};
  return volumeDrivers.flatMap((driver) => {
    const users = Object.entries(entries).flatMap(([cluster, { createdBy, allowSharedDisks }]) =>
      // The others have a decision above, which removes the driver.
      (allowSharedDisks ||
        (createdBy !== "tenant" && !(driver === proxmoxCsi && inseparableFrom(plan, cluster).length > 0))) &&
      downstream?.stackSecrets.some((use) => use.cluster === cluster && use.addon === driver)
        ? cluster
        : [],
    );
    const ask = (risk: string, fix: Decision["fix"]): Decision[] =>
      unlessAccepted(config, `downstream-${driver}`, risk, fix);
    // The stack has one credential for harvester-csi.
    const overlaps = driver === proxmoxCsi && users.length > 1 ? overlapsOf(plan, users) : undefined;
    const names = overlaps?.map(({ cluster }) => cluster) ?? users;
    const isMutual = users.length > 1 && !names.every((name) => entries[name]?.allowSharedDisks);
    // A single cluster reaches the machines of the others.
    const affected = names.length > 1 ? names : users;
    const mutualRisk = (all: readonly string[], shared: string): string =>
      `the downstream clusters ${all.join(", ")} share ${shared} ${driver}, so their admins can read and delete each other's disks`;
    if (isMutual && !(overlaps && names.every((name) => canHaveOwnPool(config.downstream, name)))) {
      return ask(
        mutualRisk(affected, overlaps ? `${sharedParts(overlaps)} for` : "the credentials of"),
        driver === proxmoxCsi
          ? `keep ${driver} in one of them. In the others, set its existingSecrets to true and create its Secret yourself, or copy any volumes to another storage, such as openebs, and disable it. Then replace the credentials`
          : localVolumes(driver, affected),
      );
    }
    if (driver !== proxmoxCsi) {
      const reaching = users.filter((name) => !entries[name]?.allowSharedDisks);
      const reached = Object.keys(entries).filter(
        (name) => entries[name]?.infrastructure === "harvester" && !users.includes(name),
      );
      if (reaching.length === 0 || reached.length === 0) return [];
      return ask(oneWayRisk(driver, reaching, "a namespace", reached), localVolumes(driver, reaching));
    }
    const oneWay = users.flatMap((cluster) => reachOf(plan, cluster, users, clusters));
    const all = [...(isMutual ? (overlaps ?? []) : []), ...oneWay];
    if (all.length === 0) return [];
    const reaching = oneWay.map(({ cluster }) => cluster);
    const reached = [...new Set(oneWay.flatMap(({ neighbors = [] }) => neighbors))];
    const risk = isMutual
      ? mutualRisk([...new Set([...affected, ...reaching])], `${sharedParts(all)} for`)
      : oneWayRisk(driver, reaching, sharedParts(all), reached);
    return ask(risk, separation(plan, all, usedBy(clusters, plan.shared)));
  });
}

/** Other credentials would not help, because the disks of all VMs are in one Harvester namespace. */
function localVolumes(driver: string, clusters: readonly string[]): Answer {
  const settings = clusters.flatMap((cluster): [string, unknown][] => [
    [`downstream.clusters.${cluster}.addons.${driver}`, false],
    [`downstream.clusters.${cluster}.addons.openebs.settings.defaultClass`, true],
  ]);
  return {
    set: Object.fromEntries(settings),
    note: "volumes are then stored on the nodes, where they are lost with the machine; if a cluster already runs the driver, first copy its volumes to another storage, and afterwards replace the credentials",
  };
}

function oneWayRisk(driver: string, reaching: readonly string[], shared: string, reached: readonly string[]): string {
  return `${driver} in the downstream cluster ${reaching.join(" and ")} shares ${shared} with ${reached.join(", ")}, so its admins can read and delete the disks of ${reached.length > 1 ? "those clusters" : "that cluster"}`;
}

/** The resources that the driver of a cluster shares with a neighbor. */
interface Overlap {
  cluster: string;
  addon: AddonPlan;
  token: boolean;
  storages: string[];
  /** The clusters that need a new resource pool. */
  pools: string[];
  /** The neighbors without a token whose disks it reaches. */
  neighbors?: string[];
}

function driverOf({ downstream }: ClusterPlan, cluster: string): AddonPlan | undefined {
  return downstream?.addons[cluster]?.find(({ name }) => name === proxmoxCsi);
}

/** A role on a pool also applies to the pools in it, and without a pool, the role is on all VMs. */
function coversPoolOf(plan: ClusterPlan, cluster: string, other: string): boolean {
  const pool = machinePoolOf(plan, cluster);
  return !pool || `${machinePoolOf(plan, other) ?? ""}/`.startsWith(`${pool}/`);
}

/** Returns the other clusters on Proxmox VE. A TenantCluster can take any free ID, without a run that could ask. */
function neighborsOf({ config, downstream }: ClusterPlan, cluster: string): string[] {
  const { clusters = {}, proxmox } = config.downstream ?? {};
  const listed = Object.keys(clusters).filter(
    (name) => name !== cluster && clusters[name]?.infrastructure === "proxmox",
  );
  const isOpen = proxmox && downstream?.interfaces.length && unusedAddresses(downstream.settings).length > 0;
  return isOpen ? [...listed, unlisted] : listed;
}

function canLeavePool(plan: ClusterPlan, cluster: string): boolean {
  return canHaveOwnPool(plan.config.downstream, cluster) && machinePoolOf(plan, cluster) !== ownNames(cluster).pool;
}

/** Returns the neighbors that no `resourcePool` removes from a token's reach. Without a pool, that is all of them. */
function inseparableFrom(plan: ClusterPlan, cluster: string): string[] {
  if (canLeavePool(plan, cluster)) return [];
  return neighborsOf(plan, cluster)
    .filter((other) => coversPoolOf(plan, cluster, other))
    .filter((other) => !machinePoolOf(plan, cluster) || !canHaveOwnPool(plan.config.downstream, other));
}

function overlapsOf(plan: ClusterPlan, users: readonly string[]): Overlap[] {
  const all = users.flatMap((cluster) => {
    const addon = driverOf(plan, cluster);
    return addon ? { cluster, addon, token: tokenOf(addon) } : [];
  });
  return all.flatMap(({ cluster, addon, token: id }) => {
    const others = all.filter((other) => other.cluster !== cluster);
    const token = others.some((other) => other.token === id);
    const ofOthers = others.flatMap((other) => diskStorages(plan, other.cluster));
    const storages = storagesOf(addon).filter((storage) => ofOthers.includes(storage));
    const pool = others.some(
      (other) => coversPoolOf(plan, cluster, other.cluster) || coversPoolOf(plan, other.cluster, cluster),
    );
    return token || pool || storages.length > 0
      ? { cluster, addon, token, storages, pools: pool ? [cluster] : [] }
      : [];
  });
}

/** Finds what the token of a cluster reaches of the neighbors that get none. */
function reachOf(
  plan: ClusterPlan,
  cluster: string,
  users: readonly string[],
  clusters: Record<string, ClusterConfig>,
): Overlap[] {
  const entries = plan.config.downstream?.clusters ?? {};
  const others = neighborsOf(plan, cluster).filter((name) => !users.includes(name));
  const addon = others.length > 0 && !entries[cluster]?.allowSharedDisks && driverOf(plan, cluster);
  if (!addon) return [];

  const inPool = others.filter((other) => coversPoolOf(plan, cluster, other));
  const pools = inPool.length > 0 && canLeavePool(plan, cluster) ? [cluster] : inPool;

  // A storage of the clusters with their own stacks has its own decision, which moves the same volumes.
  const storages = storagesOf(addon)
    .filter((storage) => others.some((other) => diskStorages(plan, other).includes(storage)))
    .filter((storage) => !usedBy(clusters, plan.shared).storages.includes(storage));
  const neighbors = others.filter(
    (other) => inPool.includes(other) || diskStorages(plan, other).some((storage) => storages.includes(storage)),
  );
  return neighbors.length > 0 ? [{ cluster, addon, token: false, storages, pools, neighbors }] : [];
}

/** Returns the storages that have the volumes of a cluster, or the disks of its machines. */
function diskStorages(plan: ClusterPlan, cluster: string): string[] {
  const addon = driverOf(plan, cluster);
  return [...(addon ? storagesOf(addon) : []), ...systemStorages(plan, cluster)];
}

/** Returns the storages that have the disks of a cluster's machines. */
function systemStorages({ downstream, shared }: ClusterPlan, cluster: string): string[] {
  const entry = downstream?.settings.clusters[cluster];
  // A tenant can choose each storage that any cluster has its machines on.
  if (downstream && (cluster === unlisted || entry?.createdBy === "tenant"))
    return machineStorages(downstream.settings, shared);
  return entry ? machineStorages({ ...downstream.settings, clusters: { [cluster]: entry } }, shared) : [];
}

function sharedParts(overlaps: readonly Overlap[]): string {
  const parts = [
    ...(overlaps.some(({ token }) => token) ? ["a token"] : []),
    ...(overlaps.some(({ storages }) => storages.length > 0) ? ["a storage"] : []),
    ...(overlaps.some(({ pools }) => pools.length > 0) ? ["a resource pool"] : []),
  ];
  return [parts.slice(0, -1).join(", "), parts.at(-1)].filter(Boolean).join(" and ");
}

/** The first cluster on a storage keeps it, unless it has machines. None keeps a shared token, because the others know its secret. */
function separation(plan: ClusterPlan, overlaps: readonly Overlap[], used: Used): Answer {
  const settings = overlaps.flatMap(({ cluster, addon, token, storages, pools }, index): [string, unknown][] => {
    const neighbors = Object.keys(plan.downstream?.addons ?? {}).filter((other) => other !== cluster);
    const taken = [
      ...used.storages,
      ...neighbors.flatMap((other) => systemStorages(plan, other)),
      ...overlaps.slice(0, index).flatMap((other) => (other.cluster === cluster ? [] : other.storages)),
      ...overlaps.flatMap((other) => (other.neighbors ? other.storages : [])),
    ];
    const moved = storages.length > 0 ? storagesOf(addon).filter((storage) => taken.includes(storage)) : [];
    const path = `downstream.clusters.${cluster}`;
    const own = ownNames(cluster);
    return Object.entries({
      ...Object.fromEntries(pools.map((name) => [`downstream.clusters.${name}.resourcePool`, ownNames(name).pool])),
      ...(token && { [`${path}.addons.${proxmoxCsi}.settings.tokenId`]: own.token }),
      ...(moved.length > 0 && {
        [`${path}.addons.${proxmoxCsi}.settings.storageClasses`]: movedClasses(
          plan,
          cluster,
          addon,
          moved,
          own.storage,
        ),
      }),
    });
  });
  const sets = (key: string): boolean => settings.some(([path]) => path.endsWith(key));
  const steps = [
    ...(sets("resourcePool") ? ["a new pool replaces the machines of a deployed cluster"] : []),
    ...(sets("storageClasses") ? ["create each new storage, and copy any volumes to it"] : []),
    "follow docs/downstream-clusters.md#volumes-in-several-clusters",
  ];
  return { set: Object.fromEntries(settings), note: steps.join("; ") };
}

function ownNames(cluster: string): { token: string; storage: string; pool: string } {
  return { token: `${cluster}-csi@pve!csi`, storage: `${cluster}-volumes`, pool: `${defaultPools.pool}-${cluster}` };
}

function tokenOf({ secrets }: AddonPlan): string | undefined {
  return secrets.find(({ tokenId }) => tokenId)?.tokenId;
}

function classesOf({ values }: AddonPlan): { name: string; storage: string }[] {
  return (values.storageClass ?? []) as { name: string; storage: string }[];
}

function storagesOf(addon: AddonPlan): string[] {
  return [...new Set(classesOf(addon).map(({ storage }) => storage))];
}

/** Returns the storage classes of a cluster as the stack file would set them, with another storage in place of some. */
function movedClasses(
  { config }: ClusterPlan,
  cluster: string,
  addon: AddonPlan,
  from: readonly string[],
  to: string,
): object[] {
  const { addons = {}, clusters = {} } = config.downstream ?? {};
  const planned = classesOf(addon);
  const written = valueAt(mergeAddons(addons, clusters[cluster]?.addons ?? {}), [
    proxmoxCsi,
    "settings",
    "storageClasses",
  ]);
  const classes = (written as typeof planned) ?? planned.map(({ name, storage }) => ({ name, storage, default: true }));
  return classes.map((each) => (from.includes(each.storage) ? { ...each, storage: to } : each));
}

function usedBy(clusters: Record<string, ClusterConfig>, shared: SharedConfig): Used {
  const drivers = Object.values(clusters).flatMap((config) => offersOf(config)[proxmoxCsi] ?? []);
  const disks = Object.entries(clusters)
    .flatMap(([stack, config]) => planNodes(config, shared, planAddresses(config, shared, stack).plan).nodes)
    .flatMap(({ vm }) => vm?.disks ?? []);
  return {
    storages: [...disks, ...drivers.flatMap(({ storageClasses }) => storageClasses)].map(({ storage }) => storage),
    tokens: drivers.map(({ tokenId }) => tokenId),
  };
}

function sharedAccess(
  plan: ClusterPlan,
  cluster: string,
  addon: AddonPlan,
  used: Used,
): { risk: string; fix: Answer } | undefined {
  const storages = storagesOf(addon).filter((each) => used.storages.includes(each));
  const token = addon.secrets.map(({ tokenId }) => tokenId).find((id) => id && used.tokens.includes(id));
  if (storages.length === 0 && !token) return undefined;

  // One token and one storage for all of them would only lead to the next decision.
  const hasNeighbor = Object.entries(plan.downstream?.addons ?? {}).some(
    ([other, addons]) =>
      other !== cluster && addons.some(({ name, secrets }) => name === proxmoxCsi && secrets.length > 0),
  );
  const own = ownNames(hasNeighbor ? cluster : "downstream");
  const ofNeighbors = Object.keys(plan.downstream?.addons ?? {}).flatMap((other) =>
    other === cluster ? [] : diskStorages(plan, other),
  );
  const taken = [...used.storages, ...ofNeighbors];
  const [free] =
    Object.entries(plan.shared.proxmox.storages).find(
      ([name, { content }]) =>
        content.join() === "images" && !taken.includes(name) && (!hasNeighbor || name === own.storage),
    ) ?? [];
  const moved = movedClasses(plan, cluster, addon, storages, free ?? own.storage);
  const path = `downstream.clusters.${cluster}.addons.${proxmoxCsi}.settings`;
  const causes = [
    ...(storages.length > 0 ? [`the storage ${storages.join(" and ")}`] : []),
    ...(token ? [`the token ${token}`] : []),
  ];
  const steps = [
    ...(storages.length > 0 ? [`${free ? "" : "create that storage, and "}copy any volumes to it`] : []),
    "follow docs/security.md#narrow-a-token",
  ];
  return {
    risk: `${proxmoxCsi} in the downstream cluster ${cluster} shares ${causes.join(" and ")} with your own clusters, so its admins can read and delete their disks`,
    fix: {
      set: {
        ...(storages.length > 0 && { [`${path}.storageClasses`]: moved }),
        ...(token && { [`${path}.tokenId`]: own.token }),
      },
      note: steps.join("; "),
    },
  };
}
