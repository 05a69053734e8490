/** The privileges in Proxmox VE that downstream clusters need: for Orrery's own token, Cluster API and proxmox-csi. */
import { type Need, on } from "../../../../cli/doctor/missing-privileges.ts";
import { vmPrivileges } from "../../../../cli/doctor/roles.ts";
import { type Members, need, pathOfPool, type TokenUse, volumeNeeds } from "../../../../cli/doctor/token-needs.ts";
import { imageStorageOf } from "../../../../config/shared.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { machineStorages } from "../../infrastructure/cluster-api-hosts.ts";
import { machinePoolOf, ownPools } from "../../plan/resource-pools.ts";
import { downstreamVolumeStorages } from "../../plan/volume-storages.ts";
import { placeOf } from "./place.ts";

/** Returns the privileges that Orrery's own token needs for the machines and their templates. */
export function ownPrivileges(plan: ClusterPlan): Need[] {
  if (!plan.config.downstream?.proxmox) return [];
  const { pool, templatePool } = placeOf(plan);
  const ofMachines = [pool, ...ownPools(plan)].map(pathOfPool).map((path) => ({
    ...on(path, ["VM.Migrate", "VM.PowerMgmt"], "migrate, stop and start downstream machines", "OrreryVMs"),
    paths: [path, "/vms"],
    isLater: true,
  }));
  const hasOwnPool = templatePool !== plan.shared.proxmox.pool;
  return [
    ...ofMachines,
    ...downstreamVolumeStorages(plan).map((storage) => ({
      ...on(`/storage/${storage}`, ["Datastore.Audit"], "check that it holds no backups", "OrreryStorages"),
      isLater: true,
    })),
    ...(hasOwnPool ? [on(pathOfPool(templatePool), vmPrivileges, "create VM templates", "OrreryVMs")] : []),
  ];
}

/** Returns what the tokens of Cluster API and of proxmox-csi in the downstream clusters must permit. */
export function tokenUses(plan: ClusterPlan): Record<string, TokenUse> {
  const {
    pool,
    templatePool,
    hosts: [host],
  } = placeOf(plan);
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
    return [key, { needs: volumeNeeds(reached, downstreamVolumeStorages(plan, clusters)), reached, host }];
  });
  const all = hasOwnPools ? Object.keys(plan.config.downstream?.clusters ?? {}).map(machinesOf) : [machines];
  return {
    ...Object.fromEntries(downstream),
    downstreamProxmoxToken: { needs: clusterApiNeeds(plan), reached: [...all, ...templates], host },
  };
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
