/**
 * Stops a node without a drain. Proxmox VE prefers the guest agent for a shutdown, and Talos then drains the node for
 * up to five minutes before it stops any pod. Only a forced request and the power button skip that. A later shutdown
 * request replaces an earlier one, so a node only gets one request.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/poweroff/main.go, and v1alpha1_sequencer.go (`Shutdown`)
 * and v1alpha1_controller.go in internal/app/machined/pkg/runtime/v1alpha1.
 */

import { messageOf } from "../../model/message.ts";
import { isManaged, type Stop, type VmControl } from "../../proxmox/vms/vm-control.ts";
import type { ListedGuest } from "../../proxmox/vms/vm-inventory.ts";
import { requireWithin } from "../../util/wait.ts";
import { failedWith } from "../clients/errors.ts";
import type { LiveCluster } from "../clients/live-cluster.ts";
import { type NodeAddress, OtherMachine, problemOf, type Talosctl } from "../clients/talosctl.ts";
import { answerOf } from "../observed/liveness/talos-probe.ts";

interface StopOptions {
  live: Pick<LiveCluster, "connect">;
  vms: VmControl;
  /** Time after which a VM loses its power. */
  timeoutSeconds: number;
  log: (message: string) => void;
}

const request = { timeoutSeconds: 30 };

/** @throws Error if the VM may still run */
export async function stopVm(node: NodeAddress, vm: ListedGuest, options: StopOptions): Promise<Stop> {
  const { vms, timeoutSeconds, log } = options;
  const ask = (work: (talosctl: Talosctl) => Promise<unknown>) =>
    talosctlFor(node, options)
      .then(work)
      .then(
        () => true,
        (error: unknown) => {
          log(`Proxmox VE shuts ${node.name} down, and Talos may drain it first: ${problemOf(error)}`);
          return false;
        },
      );
  if (await vms.isRunning(vm)) {
    // Proxmox VE's HA manager restarts a VM that has stopped itself, so Proxmox VE must stop a managed VM. It cannot
    // stop a locked VM, so Talos is asked then.
    if (isManaged(vm) && !vm.lock) await ask((talosctl) => preferPowerButton(node, talosctl, vms, vm.host));
    else if (await ask((talosctl) => forceShutdown(node, talosctl))) {
      if (!(await vms.hasStoppedWithin(vm, timeoutSeconds))) {
        await vms.cutPower(vm);
        return "lost power";
      }
    }
  }
  return vms.shutdown(vm, timeoutSeconds);
}

/**
 * Shuts a machine down through Talos alone. It continues even if the machine's identity cannot be checked, because the
 * power can be about to fail. Returns false if the machine does not answer or has no configuration.
 * @throws Error if it may still run
 */
export async function stopWithTalos(node: NodeAddress, options: StopOptions): Promise<boolean> {
  const { timeoutSeconds, log } = options;
  const talosctl = await talosctlFor(node, options);
  const answer = await answerOf(node, talosctl);
  if (answer.kind === "silent" || answer.kind === "empty") return false;
  if ("reason" in answer) throw new Error(`${answer.reason}; if it still runs, press its power button`);
  await talosctl.requireOwnMachine(node).catch((error: unknown) => {
    if (error instanceof OtherMachine) throw new Error(`${error.problem}; press the power button of ${node.name}`);
    log(`warning: cannot check that the machine at ${node.address} is ${node.name}: ${messageOf(error)}`);
  });
  await forceShutdown({ ...node, isUnchecked: true }, talosctl);
  await requireWithin(timeoutSeconds, async () => {
    const now = await answerOf(node, talosctl);
    // Talos stops its API after the pods, so the node counts as stopped once the API is gone.
    if (now.kind === "silent" || now.kind === "closed") return [];
    return ["reason" in now ? now.reason : "it is still running"];
  });
  return true;
}

/** Stops the guest agent until the next boot, so that Proxmox VE presses the power button instead. */
export async function preferPowerButton(
  node: NodeAddress,
  talosctl: Talosctl,
  vms: VmControl,
  host: string,
): Promise<void> {
  if (!(await vms.detectsStoppedAgent(host))) return;
  await talosctl.call(node, ["service", "ext-qemu-guest-agent", "stop"], request).catch((error: unknown) => {
    if (!failedWith(error, "missing-service")) throw error;
  });
}

export function describePowerLoss(nodes: readonly string[], timeoutSeconds: number): string {
  return `warning: ${nodes.join(", ")} lost power, because the shutdown did not end within ${timeoutSeconds} seconds`;
}

/** Refuses a node without an address, for which `talosctl` would use its default nodes. */
async function talosctlFor(node: NodeAddress, { live }: StopOptions): Promise<Talosctl> {
  if (node.address === "") throw new Error(`the address of ${node.name} is unknown`);
  return (await live.connect()).talosctl;
}

function forceShutdown(node: NodeAddress, talosctl: Talosctl): Promise<unknown> {
  return talosctl.call(node, ["shutdown", "--force", "--wait=false"], request);
}
