/**
 * Proxmox VE does not change, stop or delete a locked VM, and deletes neither a protected VM nor one of its drives.
 * Source: github.com/proxmox/qemu-server, 9.2.26: src/PVE/API2/Qemu.pm and src/PVE/QemuServer.pm (`check_lock`,
 * `check_protection`).
 */
import { qm } from "../../config/command-name.ts";
import { waitUntil } from "../../util/wait.ts";
import type { ProxmoxApi } from "../api.ts";
import { pathOf, type VmAddress, type VmConfig } from "./vm-control.ts";

const backupSeconds = 1800;

/** Returns nothing for a VM that cannot be read. Proxmox VE enforces its locks itself, and a lost VM has none. */
async function configOf(api: Pick<ProxmoxApi, "call">, vm: VmAddress): Promise<VmConfig> {
  return (await api.call<VmConfig>("GET", `${pathOf(vm)}/config`).catch(() => undefined)) ?? {};
}

async function lockOf(api: Pick<ProxmoxApi, "call">, vm: VmAddress): Promise<string | undefined> {
  return (await configOf(api, vm)).lock?.toString();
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
  let lock = await lockOf(api, vm);
  if (lock === "backup") {
    log?.(`waiting up to ${backupSeconds / 60} minutes for the backup of VM ${vm.vmId}`);
    await waitUntil(async () => {
      lock = await lockOf(api, vm);
      return lock === "backup" ? [lock] : [];
    }, backupSeconds);
  }
  if (lock) throw new Error(`${refusal}, because ${lockProblem(vm, lock)}`);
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

/** Like {@link requireUnlocked}, but throws for a {@link deletionProblem}. */
export const requireDeletable: typeof requireUnlocked = async (api, vm, refusal, log) => {
  const config = await configOf(api, vm);
  const problem = deletionProblem(vm, config);
  if (problem) throw new Error(`${refusal}, because ${problem}`);
  if (config.lock === "backup") await requireUnlocked(api, vm, refusal, log);
};
