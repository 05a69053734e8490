/**
 * Checks a VM's lock and protection before a step. Proxmox VE does not change, stop or delete a locked VM, and deletes
 * neither a protected VM nor one of its drives.
 * Source: github.com/proxmox/qemu-server, 9.2.26: src/PVE/API2/Qemu.pm and src/PVE/QemuServer.pm (`check_lock`,
 * `check_protection`).
 */
import { qm } from "../../config/command-name.ts";
import { known, type Observation, observe } from "../../model/observation.ts";
import { hasStatus } from "../../model/request-error.ts";
import { waitUntil } from "../../util/wait.ts";
import type { ProxmoxApi } from "../api.ts";
import { proxmoxFailedWith } from "../errors.ts";
import { pathOf, type VmAddress, type VmConfig } from "./vm-control.ts";

const backupSeconds = 1800;

/**
 * Reads a VM's configuration, which is empty for a deleted VM. Such a VM has left its pool, so a token for that pool
 * gets the status 403.
 */
async function configOf(api: Pick<ProxmoxApi, "call">, vm: VmAddress): Promise<Observation<VmConfig>> {
  const seen = await observe(() => api.call<VmConfig>("GET", `${pathOf(vm)}/config`));
  const isDeleted = !seen.isKnown && (proxmoxFailedWith(seen.reason, "missing-object") || hasStatus(seen.cause, 403));
  return isDeleted ? known({}) : seen;
}

export function protectionProblem({ vmId, host }: VmAddress, { protection }: VmConfig): string | undefined {
  return Number(protection)
    ? `its VM is protected; run \`${qm()} set ${vmId} --protection 0\` on ${host} first`
    : undefined;
}

export function lockProblem({ vmId, host }: VmAddress, lock: string): string {
  if (lock === "suspended") return `its VM is hibernated; run \`${qm()} start ${vmId}\` on ${host} first`;
  return `its VM is locked (${lock}); wait until that task has ended, or run \`${qm()} unlock ${vmId}\` on ${host} if it no longer runs`;
}

/**
 * Waits for a backup of a VM.
 * @param refusal beginning of the error: "lunawk01 was not changed"
 * @throws Error if the VM has another lock, or if the backup takes too long
 */
export async function requireUnlocked(
  api: Pick<ProxmoxApi, "call">,
  vm: VmAddress,
  refusal: string,
  log?: (message: string) => void,
): Promise<void> {
  // An unreadable VM counts as unlocked: Proxmox VE enforces its locks itself, and a node must stay replaceable while
  // its host is down.
  const first = await configOf(api, vm);
  let lock = first.isKnown ? first.value.lock : undefined;
  if (lock === "backup") {
    log?.(`waiting up to ${backupSeconds / 60} minutes for the backup of VM ${vm.vmId}`);
    await waitUntil(async () => {
      const seen = await configOf(api, vm);
      if (seen.isKnown) lock = seen.value.lock;
      return lock === "backup" ? [lock] : [];
    }, backupSeconds);
  }
  if (lock) throw new Error(`${refusal}, because ${lockProblem(vm, String(lock))}`);
}

/**
 * Returns why Proxmox VE would refuse to delete a VM; undefined if it would not, or only until its backup has ended. It
 * deletes a hibernated VM despite its lock (`destroy_vm`), and `purge` covers its HA resource and its replication jobs.
 */
export function deletionProblem(vm: VmAddress, config: VmConfig): string | undefined {
  const { lock } = config;
  return lock && lock !== "backup" && lock !== "suspended"
    ? lockProblem(vm, String(lock))
    : protectionProblem(vm, config);
}

/** Like {@link requireUnlocked}, but throws for a {@link deletionProblem}, and if the VM cannot be read. */
export const requireDeletable: typeof requireUnlocked = async (api, vm, refusal, log) => {
  const seen = await configOf(api, vm);
  if (!seen.isKnown) throw new Error(`${refusal}, because its VM cannot be read: ${seen.reason}`);
  const problem = deletionProblem(vm, seen.value);
  if (problem) throw new Error(`${refusal}, because ${problem}`);
  if (seen.value.lock === "backup") await requireUnlocked(api, vm, refusal, log);
};
