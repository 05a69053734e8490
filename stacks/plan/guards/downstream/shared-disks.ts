/**
 * Finds downstream clusters whose CSI driver reaches the disks of other clusters. To delete its volumes, proxmox-csi needs
 * `Datastore.Allocate`, which also lets its token attach or delete every other disk on that storage.
 * Source: github.com/proxmox/pve-storage, 9.1.7: src/PVE/Storage.pm (`check_volume_access`).
 */
import type { AddonPlan } from "../../../../catalogue/addon.ts";
import type { ClusterConfig, SharedConfig } from "../../../../config/index.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import { planNodes } from "../../../../machines/nodes/node-plan.ts";
import type { Answer, Decision } from "../../../../model/decisions.ts";
import type { ClusterPlan } from "../../cluster-plan.ts";
import { mergeAddons } from "../../downstream/addons.ts";
import { offersOf } from "../../downstream/management.ts";
import { planAddresses } from "../../network/addresses.ts";
import { unlessAccepted } from "../accepted-risks.ts";

const proxmoxCsi = "proxmox-csi";
export const volumeDrivers: readonly string[] = [proxmoxCsi, "harvester-csi"];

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
        if (createdBy === "tenant") {
          const risk = `the tenant of ${cluster} gets the credentials of ${addon.name}, which reach the disks of other clusters`;
          const note = "first copy any volumes to another storage, such as openebs, and then replace the credentials";
          return { risk, fix: { set: { [`${path}.addons.${addon.name}`]: false }, note }, accept };
        }
        if (addon.name !== proxmoxCsi) return [];
        used ??= usedBy(clusters, plan.shared);
        const found = sharedAccess(plan, cluster, addon, used);
        return found ? { ...found, accept } : [];
      }),
  );
}

/** The stack has one credential for each driver, so a second cluster shares it with the first. */
export function neighborDecisions({ config, downstream }: ClusterPlan): Decision[] {
  return volumeDrivers.flatMap((driver) => {
    const users = Object.entries(config.downstream?.clusters ?? {}).filter(
      ([cluster, { createdBy, allowSharedDisks }]) =>
        // Any other tenant has a decision above.
        (createdBy !== "tenant" || allowSharedDisks) &&
        downstream?.stackSecrets.some((use) => use.cluster === cluster && use.addon === driver),
    );
    if (users.length < 2 || users.every(([, { allowSharedDisks }]) => allowSharedDisks)) return [];
    return unlessAccepted(
      config,
      `downstream-${driver}`,
      `the downstream clusters ${users.map(([name]) => name).join(", ")} share the credentials of ${driver}, so their admins can read and delete each other's disks`,
      `keep ${driver} in one of them: in the others, copy any volumes to another storage, such as openebs, and disable it. Then replace the credentials`,
    );
  });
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
  { config, shared }: ClusterPlan,
  cluster: string,
  { values, secrets }: AddonPlan,
  used: Used,
): { risk: string; fix: Answer } | undefined {
  const { addons = {}, clusters = {} } = config.downstream ?? {};
  const planned = (values.storageClass ?? []) as { name: string; storage: string }[];
  const storages = [...new Set(planned.map(({ storage }) => storage))].filter((each) => used.storages.includes(each));
  const token = secrets.map(({ tokenId }) => tokenId).find((id) => id && used.tokens.includes(id));
  if (storages.length === 0 && !token) return undefined;

  const written = valueAt(mergeAddons(addons, clusters[cluster]?.addons ?? {}), [
    proxmoxCsi,
    "settings",
    "storageClasses",
  ]);
  const classes = (written as typeof planned) ?? planned.map(({ name, storage }) => ({ name, storage, default: true }));
  const [free] =
    Object.entries(shared.proxmox.storages).find(
      ([name, { content }]) => content.join() === "images" && !used.storages.includes(name),
    ) ?? [];
  const other = free ?? "downstream-volumes";
  const moved = classes.map((each) => (storages.includes(each.storage) ? { ...each, storage: other } : each));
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
        ...(token && { [`${path}.tokenId`]: "downstream-csi@pve!csi" }),
      },
      note: steps.join("; "),
    },
  };
}
