/**
 * The roles of the tokens for Cluster API and the add-on proxmox-csi. Roles for VMs are on pools,
 * because Proxmox VE removes the roles on `/vms/<id>` together with the VM, and both create or follow new VMs.
 */
import { imageStorageOf } from "../../config/shared.ts";
import { withAccess } from "../../features/downstream/infrastructure/cluster-api-access.ts";
import { machineStorages } from "../../features/downstream/infrastructure/cluster-api-hosts.ts";
import { machinePoolOf, ownPools } from "../../features/downstream/plan/resource-pools.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { expectedSecrets } from "../../program/plan/secrets.ts";
import { downstreamVolumeStorages, volumeStorages } from "../../program/plan/volume-storages.ts";
import type { Need } from "./missing-privileges.ts";
import { rolePrivileges } from "./roles.ts";

export interface PodToken {
  /** Secret key of the stack. */
  key: string;
  account: string;
  needs: Need[];
  /** The VMs that the token must reach. */
  reached: Members[];
}

/** Selects VMs that belong into a pool. */
export interface Members {
  kind: "nodes" | "machines" | "templates";
  pool: string | undefined;
  /** Pattern for their IDs, which `grep -E` also accepts. */
  ids: string;
  /** Each of them has all these tags. */
  tags: string[];
  /** Key of the stack file that puts new machines into the pool. @default none */
  setting?: string;
}

/** Returns the tokens that the pods of a cluster and of its downstream clusters use. */
export function tokensOf(plan: ClusterPlan): PodToken[] {
  const { pool, templatePool } = placeOf(plan);
  const ids = plan.facts.nodes.flatMap(({ vm }) => vm?.vmId ?? []).join("|");
  const nodes: Members = { kind: "nodes", pool: plan.shared.proxmox.pool, ids, tags: [] };
  const machines: Members = {
    kind: "machines",
    pool,
    ids: `${plan.config.id}[5-9][0-9][0-9]`,
    tags: ["talos"],
    setting: "downstream.proxmox.pool",
  };
  const templates = (plan.downstream?.templates ?? []).map(
    ({ tags }): Members => ({ kind: "templates", pool: templatePool, ids: "[0-9]+", tags }),
  );
  const machinesOf = (cluster: string): Members => ({
    ...machines,
    pool: machinePoolOf(plan, cluster),
    tags: [...machines.tags, cluster],
    ...(plan.config.downstream?.clusters[cluster]?.resourcePool && {
      setting: `downstream.clusters.${cluster}.resourcePool`,
    }),
  });
  const hasOwnPools = ownPools(plan).length > 0;
  const ofVolumes = (plan.downstream?.stackSecrets ?? []).filter(({ addon }) => addon === "proxmox-csi");
  const downstream = [...Map.groupBy(ofVolumes, ({ key }) => key)].map(([key, users]) => {
    const clusters = users.map(({ cluster }) => cluster);
    const reached = hasOwnPools || key !== "downstreamProxmoxCsiToken" ? clusters.map(machinesOf) : [machines];
    return [key, { needs: volumeNeeds(reached, downstreamVolumeStorages(plan, clusters)), reached }];
  });
  const all = hasOwnPools ? Object.keys(plan.config.downstream?.clusters ?? {}).map(machinesOf) : [machines];
  const uses: Record<string, Pick<PodToken, "needs" | "reached">> = {
    proxmoxCsiToken: { needs: volumeNeeds([nodes], volumeStorages(plan)), reached: [nodes] },
    ...Object.fromEntries(downstream),
    downstreamProxmoxToken: { needs: clusterApiNeeds(plan), reached: [...all, ...templates] },
  };
  const expected = new Map(expectedSecrets(plan).map(({ configKey, secret }) => [configKey, secret?.tokenId]));
  return [...expected].flatMap(([key, account]) => (account && uses[key] ? { key, account, ...uses[key] } : []));
}

/** Returns where the machines of downstream clusters and their templates are created. */
export function placeOf({ config, shared, downstream }: ClusterPlan) {
  const { pool, templatePool, hosts, storage } =
    (downstream?.settings ?? (config.downstream && withAccess(config.downstream, shared)))?.proxmox ?? {};
  return {
    pool: pool || undefined,
    templatePool: templatePool || undefined,
    hosts: hosts ?? Object.keys(shared.proxmox.hosts),
    storage: storage ?? shared.proxmox.diskStorage,
  };
}

/** Returns the path on which a role applies to the VMs of a pool, or to all VMs without one. */
export function pathOfPool(pool: string | undefined): string {
  return pool ? `/pool/${pool}` : "/vms";
}

function need(path: string, role: string, purpose: string, privileges = rolePrivileges[role] ?? []): Need {
  return { privileges, paths: [path, ...(path.startsWith("/pool/") ? ["/vms"] : [])], purpose, grant: [path, role] };
}

/**
 * Only `Datastore.Allocate` permits the deletion of a volume. It also permits the use of every other volume on the storage.
 * Source: github.com/proxmox/pve-storage, 9.1.7: src/PVE/API2/Storage/Content.pm (`delete`), src/PVE/Storage.pm
 * (`check_volume_access`).
 */
function volumeNeeds(reached: Members[], storages: string[]): Need[] {
  const ofStorage = rolePrivileges.CSI?.filter((privilege) => privilege.startsWith("Datastore."));
  const needs = [
    ...[...new Set(reached.map(({ pool }) => pool))].map((pool) =>
      need(pathOfPool(pool), "OrreryVolumes", "attach volumes"),
    ),
    ...storages.map((storage) => need(`/storage/${storage}`, "CSI", "create volumes", ofStorage)),
  ];
  return needs.map((each) => ({ ...each, isLater: true }));
}

function clusterApiNeeds(plan: ClusterPlan): Need[] {
  const { pool, templatePool, hosts } = placeOf(plan);
  const storages = plan.config.downstream ? machineStorages(plan.config.downstream, plan.shared) : [];
  const { proxmox } = plan.shared;
  const { bridge, vlanId } = plan.config.downstream?.network ?? {};
  const images = hosts.map((host) => imageStorageOf(proxmox, host));
  // Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: pkg/proxmox/goproxmox/api_client.go
  // (`GetReservableMemoryBytes` only subtracts the VMs that the token can see).
  const reader = need(pathOfPool(proxmox.pool), "OrreryReader", "count the memory of nodes");
  return [
    ...[pool, ...ownPools(plan)].map((each) => need(pathOfPool(each), "OrreryMachines", "create machines")),
    need(pathOfPool(templatePool), "PVETemplateUser", "clone templates", ["VM.Audit", "VM.Clone"]),
    ...([pool, templatePool].includes(proxmox.pool) ? [] : [{ ...reader, isLater: true }]),
    { ...need("/nodes", "OrreryScheduler", "choose hosts"), paths: hosts.map((host) => `/nodes/${host}`) },
    ...storages.map((name) => need(`/storage/${name}`, "OrreryDisks", "create disks")),
    ...images.map((name) => need(`/storage/${name}`, "OrreryImages", "store machine configurations")),
    need(`/sdn/zones/localnetwork/${bridge}${vlanId ? `/${vlanId}` : ""}`, "OrreryNetworks", "connect machines", [
      "SDN.Use",
    ]),
  ];
}
