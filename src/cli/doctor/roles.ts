/** The Proxmox VE roles that `tokens` creates, and the commands that grant them. */
import { needsRealCluster } from "../../config/command-name.ts";
import { shellWord } from "../../model/shell-word.ts";

/**
 * `CDROM` is for the boot image, `Cloudinit` for the first addresses, `Disk` also for the boot order, `HWType` for the
 * machine type, the controller and devices, `Network` also for the VM's firewall, and `Options` for the name, the
 * firmware, the agent, tags and the start at boot. Orrery never calls the guest agent, so it needs no privilege for that.
 */
const configuration = ["CDROM", "CPU", "Cloudinit", "Disk", "HWType", "Memory", "Network", "Options"];

/** Privileges that `up` needs on a VM. */
export const vmPrivileges = [
  ...["VM.Allocate", "VM.Audit"],
  ...configuration.map((part) => `VM.Config.${part}`),
  "VM.PowerMgmt",
];

/** Privileges of the role CSI. */
const volumePrivileges = [
  "VM.Audit",
  "VM.Config.Disk",
  "Datastore.Allocate",
  "Datastore.AllocateSpace",
  "Datastore.Audit",
];

export const rolePrivileges: Record<string, string[]> = {
  OrreryVMs: ["Pool.Audit", ...vmPrivileges, "VM.Migrate"].sort(),
  // A role on the pool is not enough for tags, because Proxmox VE checks them before the VM joins the pool.
  OrreryGuests: ["VM.Audit", "VM.Config.Options"],
  OrreryDisks: ["Datastore.AllocateSpace", "Datastore.Audit"],
  OrreryStorages: ["Datastore.Audit"],
  OrreryVolumes: ["VM.Audit", "VM.Config.Disk"],
  OrreryUploads: ["Datastore.AllocateTemplate", "Datastore.Audit"],
  // The privilege that deletes a file also reads and prunes the backups on its storage.
  OrreryImages: ["Datastore.Allocate", "Datastore.AllocateTemplate", "Datastore.Audit"],
  OrreryNetworks: ["SDN.Audit", "SDN.Use"],
  OrreryHosts: ["Sys.AccessNetwork", "Sys.Audit"],
  OrreryFirewall: ["Sys.Audit", "Sys.Modify"],
  OrreryHA: ["Sys.Audit", "Sys.Console"],
  OrreryCeph: ["Sys.Modify"],
  OrreryMappings: ["Mapping.Audit", "Mapping.Modify", "Mapping.Use"],
  OrreryMachines: vmPrivileges.filter((privilege) => !/Cloudinit|HWType/.test(privilege)),
  OrreryScheduler: ["Sys.Audit"],
  OrreryReader: ["VM.Audit"],
  CSI: volumePrivileges,
};

/** An entry of `/access/roles`, which every user can read. */
export interface Role {
  roleid: string;
  /** Separated by commas. */
  privs?: string;
}

export type Grant = [path: string, role: string];

/** Returns whether a role also applies below its path. */
export function isPropagated([path]: Grant): boolean {
  return path !== "/";
}

/**
 * Returns the commands that give a user missing privileges. They first create the role, or add what it lacks.
 * @param roles that exist
 * @param token that needs its own entry
 */
export function grantCommands(
  [path, role]: Grant,
  user: string,
  missing: string[],
  roles: Role[],
  token?: string,
): string {
  const existing = roles.find(({ roleid }) => roleid === role);
  const lacking = missing.filter((privilege) => !existing?.privs?.split(",").includes(privilege));
  const prepare = existing
    ? needsRealCluster(`pveum role modify ${role} --append 1 --privs "${lacking.join(" ")}"`)
    : needsRealCluster(
        `pveum role add ${role} --privs "${[...new Set([...(rolePrivileges[role] ?? []), ...missing])].join(" ")}"`,
      );
  const who = `--users ${user}${token ? ` --tokens ${shellWord(token)}` : ""}`;
  const grant = needsRealCluster(
    `pveum acl modify ${path} ${who} --roles ${role}${isPropagated([path, role]) ? "" : " --propagate 0"}`,
  );
  // The roles of Proxmox VE exist, and cannot be changed.
  return lacking.length > 0 && !role.startsWith("PVE") ? `${prepare} && ${grant}` : grant;
}
