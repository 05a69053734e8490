/**
 * Finds and applies changes that Proxmox VE has accepted for running VMs, but only applies at their next start.
 * Pulumi's provider reads them as applied, so they would take effect at some later power cycle, without a drain or a
 * health check.
 */

import { orrery } from "../../config/command-name.ts";
import type { Deployed } from "../../model/facts.ts";
import { bestEffort, observe } from "../../model/observation.ts";
import { pendingKeys, shutdownSeconds, type VmAddress, type VmControl } from "../../proxmox/vms/vm-control.ts";
import { requireUnlocked } from "../../proxmox/vms/vm-lock.ts";
import { pendingUuidProblem } from "../../proxmox/vms/vm-uuid.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { NodeAddress } from "../clients/talosctl.ts";
import type { NodeUpdate } from "../health/rollout-state.ts";
import { ownVmsOf } from "../observed/planned-vms.ts";
import type { PlannedNode } from "../observed/vm-claims.ts";
import type { Gate } from "./gate.ts";
import { describePowerLoss, preferPowerButton } from "./stop-node.ts";

interface PendingVm extends VmAddress {
  node: string;
  keys: string[];
  /** Whether `up` restarts the VM. As for other hardware changes, it needs a guest agent and must not be imported. */
  isRestarted: boolean;
  /** Why the VM must not be restarted. @default a restart is safe */
  danger?: string;
}

/**
 * Settings that follow from the stack file. Others were changed by an administrator, who also decides on the restart.
 */
const ownKeys = /^(balloon|cores|cpu|memory|numa|scsihw|sockets|watchdog|(hostpci|net|scsi|usb)\d+)$/;

/**
 * Returns the running VMs with pending changes. Skips VMs that cannot be read, and VMs of hosts in maintenance.
 * @param onUnknown is called for each node whose VM cannot be checked. `cause` is the error if the lookup of the VMs,
 * or a request for this VM's settings or status, has thrown. It is undefined if the lookup has finished, but could not
 * tell whether the VM exists and belongs to the node
 */
export async function findPendingVms(
  vms: VmControl,
  nodes: readonly PlannedNode[],
  deployed: Deployed | undefined,
  onUnknown?: (node: string, reason: string, cause?: unknown) => void,
): Promise<PendingVm[]> {
  const found = (await ownVmsOf(vms.api, nodes, deployed, onUnknown)).map(async ({ node: { name, vm }, guest }) => {
    const seen = await observe(async (): Promise<PendingVm[]> => {
      const settings = await vms.settings(guest);
      const keys = pendingKeys(settings);
      if (keys.length === 0 || !(await vms.isRunning(guest))) return [];
      const agent = String(settings.find(({ key }) => key === "agent")?.value);
      const hasAgent = /(^|enabled=)1/.test(agent) && !keys.includes("agent");
      const danger = pendingUuidProblem(guest, settings);
      const isRestarted = hasAgent && !vm?.isImported && !danger && keys.some((key) => ownKeys.test(key));
      return [{ node: name, vmId: guest.vmId, host: guest.host, keys, isRestarted, ...(danger && { danger }) }];
    });
    if (!seen.isKnown) onUnknown?.(name, seen.reason, seen.cause);
    return seen.isKnown ? seen.value : [];
  });
  return (await Promise.all(found)).flat();
}

export function describePending({ node, keys, isRestarted, danger }: PendingVm, stack: string): string {
  const subject = `the VM of ${node} has pending changes (${keys.join(", ")})`;
  if (danger) return `${subject}: ${danger}`;
  if (isRestarted) return `${subject}: \`up\` drains and restarts it`;
  return `${subject}, and \`up\` leaves the VM running; \`${orrery(`reboot ${stack} ${node} --power-cycle`)}\` drains and restarts it`;
}

/**
 * Drains a node, and restarts its VM with the pending changes.
 * @param options.cutsPower whether a node that hangs loses its power, instead of being refused
 */
export async function restartVm(
  gate: Gate,
  vms: VmControl,
  node: string,
  vm: VmAddress,
  { log, cutsPower }: { log?: (message: string) => void; cutsPower: boolean },
): Promise<void> {
  const unlocked = () => requireUnlocked(vms.api, vm, `${node} was not restarted`, log);
  await unlocked();
  const danger = pendingUuidProblem(vm, await vms.settings(vm));
  if (danger) throw new Error(`${node} was not restarted: ${danger}`);
  const restart = async ({ talosctl }: Tools, address: NodeAddress, { isHung }: NodeUpdate) => {
    await unlocked();
    // Shut down through the power button, because Talos would otherwise drain again, and wait for pods that tolerate
    // the cordon. A failure is ignored, so that a node that does not answer still restarts.
    await bestEffort(preferPowerButton(address, talosctl, vms, vm.host));
    const located = await vms.locate(vm);
    if (!isHung) return vms.restart(located);
    // A hung node is stopped and started instead, because a reboot by Proxmox VE fails if the guest does not shut down.
    if ((await vms.shutdown(located)) === "lost power") log?.(describePowerLoss([node], shutdownSeconds));
    await vms.start(located);
  };
  return gate.restart(node, "was restarted", restart, { staysSame: true, cutsPower });
}
