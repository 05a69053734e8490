/**
 * Defines the Proxmox VE roles for the API tokens that pods use. Roles for VMs are granted on resource pools, because
 * Proxmox VE removes the ACL entries on `/vms/<id>` together with the VM, and the pods must also reach new VMs.
 */
import type { Need } from "./missing-privileges.ts";
import { rolePrivileges } from "./roles.ts";

export interface TokenUse {
  needs: Need[];
  /** The VMs that the token must reach. */
  reached: Members[];
  /** The token belongs to the endpoint of this host. */
  host: string | undefined;
}

export interface PodToken extends TokenUse {
  /** Secret key of the stack. */
  key: string;
  account: string;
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

/** Returns the path on which a role applies to the VMs of a pool, or to all VMs without one. */
export function pathOfPool(pool: string | undefined): string {
  return pool ? `/pool/${pool}` : "/vms";
}

export function need(path: string, role: string, purpose: string, privileges = rolePrivileges[role] ?? []): Need {
  return { privileges, paths: [path, ...(path.startsWith("/pool/") ? ["/vms"] : [])], purpose, grant: [path, role] };
}

/**
 * Only `Datastore.Allocate` permits the deletion of a volume. It also permits the use of every other volume on the storage.
 * Source: github.com/proxmox/pve-storage, 9.1.7: src/PVE/API2/Storage/Content.pm (`delete`), src/PVE/Storage.pm
 * (`check_volume_access`).
 */
export function volumeNeeds(reached: Members[], storages: string[]): Need[] {
  const ofStorage = rolePrivileges.CSI?.filter((privilege) => privilege.startsWith("Datastore."));
  const needs = [
    ...[...new Set(reached.map(({ pool }) => pool))].map((pool) =>
      need(pathOfPool(pool), "OrreryVolumes", "attach volumes"),
    ),
    ...storages.map((storage) => need(`/storage/${storage}`, "CSI", "create volumes", ofStorage)),
  ];
  return needs.map((each) => ({ ...each, isLater: true }));
}
