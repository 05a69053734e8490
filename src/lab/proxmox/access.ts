/**
 * Privileges of the lab's token: those of an administrator, unless `tokenPool` limits them.
 * Source: github.com/proxmox/pve-access-control: src/PVE/API2/AccessControl.pm, Role.pm.
 */
import type { ProxmoxState } from "./state.ts";

const all = Object.entries({
  Datastore: "Allocate AllocateSpace AllocateTemplate Audit",
  Mapping: "Audit Modify Use",
  Permissions: "Modify",
  Pool: "Allocate Audit",
  SDN: "Allocate Audit Use",
  Sys: "AccessNetwork Audit Modify",
  VM: "Allocate Audit Clone Migrate PowerMgmt",
  "VM.Config": "CDROM CPU Cloudinit Disk HWType Memory Network Options",
}).flatMap(([group, names]) => names.split(" ").map((name) => `${group}.${name}`));

export const roles = [{ roleid: "Administrator", privs: all.join(), special: 1 }];

export function privilegesOn({ tokenPool, keepsFiles, deletesFiles, vms }: ProxmoxState, path: string): string[] {
  const [, kind, vmId = ""] = path.split("/");
  if (tokenPool !== undefined && path === "/") return ["Datastore.Audit", "Sys.Audit", "VM.Audit"];
  if (keepsFiles && kind === "storage") return all.filter((privilege) => privilege !== "Datastore.Allocate");
  if (deletesFiles && kind === "storage") return all.filter((privilege) => privilege.startsWith("Datastore."));
  const isLimited = tokenPool !== undefined && kind === "vms" && vms[vmId]?.config.poolId !== tokenPool;
  return isLimited ? ["VM.Audit", "VM.Config.Options"] : all;
}
