/**
 * Proxmox VE does not change, stop or delete a locked VM.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/API2/Qemu.pm and src/PVE/QemuServer.pm (`check_lock`).
 */
import { qm } from "../../../config/command-name.ts";
import { waitUntil } from "../../wait.ts";
import type { ProxmoxApi } from "../api.ts";
import { pathOf, type VmAddress, type VmConfig } from "./vm-control.ts";

const backupSeconds = 1800;

/** Returns undefined for a VM that cannot be read. Proxmox VE enforces its locks itself, and a lost VM has none. */
function lockOf(api: Pick<ProxmoxApi, "call">, vm: VmAddress): Promise<string | undefined> {
  return api.call<VmConfig>("GET", `${pathOf(vm)}/config`).then(
    (config) => config?.lock?.toString(),
    () => undefined,
  );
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

/** Returns why {@link requireDeletable} would fail without waiting; undefined if it would not. */
export async function deletionLockProblem(api: Pick<ProxmoxApi, "call">, vm: VmAddress): Promise<string | undefined> {
  const lock = await lockOf(api, vm);
  return lock && lock !== "backup" && lock !== "suspended" ? lockProblem(vm, lock) : undefined;
}

/** Like {@link requireUnlocked}, but Proxmox VE deletes a hibernated VM despite its lock (`destroy_vm`). */
export const requireDeletable: typeof requireUnlocked = async (api, vm, refusal, log) => {
  const lock = await lockOf(api, vm);
  if (lock && lock !== "suspended") await requireUnlocked(api, vm, refusal, log);
};
