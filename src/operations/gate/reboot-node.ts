/** The only place that asks Talos for a reboot. */
import { settingsPlace } from "../../config/command-name.ts";
import { type Observation, observe } from "../../model/observation.ts";
import { type Unmet, waitClosely } from "../../util/wait.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { Progress } from "../clients/progress.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";
import type { NodeUpdate } from "../health/rollout-state.ts";
import { waitingFor } from "../health/wait-causes.ts";

/** Time for a machine to answer after a reboot, in seconds: `talosctl`'s default. Servers test their hardware. */
export const bootSeconds = 1800;

/** The situations in which no drain is possible or needed. The caller checks the quorum, if there is one to lose. */
type GateException = "etcd-is-down" | "etcd-is-full" | "etcd-was-restored" | "not-in-kubernetes";

/**
 * Every reboot needs either the update that the gate (the health check and drain in `gate.ts`) has admitted, or a
 * reason for skipping the gate.
 */
type Permission = { update: NodeUpdate; skipsGate?: never } | { skipsGate: GateException; update?: never };

interface RebootChanges {
  /**
   * Configuration to stage. It only becomes active with the boot, so the next run repeats an interrupted step.
   * @default unchanged
   */
  configuration?: string;
  /** The node's address in the staged configuration. `node.address` is set to it. @default unchanged */
  address?: string;
  /** Extends the wait if it is longer than {@link bootSeconds}. @default 0 */
  healthTimeoutSeconds?: number;
  /** Whether the machine boots through its firmware and boot loader, as after a power cut. @default Talos uses kexec */
  viaFirmware?: boolean;
  /** @default not reported */
  progress?: Progress;
}

/**
 * Stages a configuration, reboots a node, and waits until it answers from its new boot. Its health is up to the caller.
 * @throws Error if it does not return. With an `update`, the gate reports that instead, when the node leaves it
 */
export async function rebootNode(
  node: NodeAddress,
  { talosctl }: Tools,
  { update, configuration, address, healthTimeoutSeconds = 0, viaFirmware, progress }: Permission & RebootChanges,
): Promise<void> {
  const target = { ...node, formerName: update?.formerName };
  const { bootedAt } = update?.before ?? (await talosctl.machineStatus(node));
  if (configuration) await talosctl.applyAtNextBoot(target, configuration);
  await talosctl.reboot(target, viaFirmware || update?.hasWrittenSystem);
  if (address) Object.assign(node, { address, nextAddress: undefined });
  const seconds = Math.max(bootSeconds, healthTimeoutSeconds);
  const missing = await waitForBoot(node, bootedAt, talosctl, progress, seconds);
  if (update) update.hasBooted = missing.length === 0;
  else if (missing.length > 0) {
    const revert = configuration
      ? `if its new configuration is the cause, revert the change in ${settingsPlace()}; `
      : "";
    throw new Error(
      `${node.name} has not finished its reboot after ${seconds} seconds; check its console, then run the command again; ` +
        `${revert}last state at ${node.address}: ${missing.join("; ")}`,
    );
  }
}

/**
 * Waits until a machine answers from another boot. Installers and Proxmox VE also restart machines.
 * @returns why it does not; empty if it does
 */
export function waitForBoot(
  node: NodeAddress,
  formerBoot: string | undefined,
  talosctl: Talosctl,
  progress?: Progress,
  seconds = bootSeconds,
): Promise<string[]> {
  const poll = async (): Promise<Unmet[]> => bootReasons(formerBoot, await observe(() => talosctl.machineStatus(node)));
  return waitClosely(waitingFor(node, talosctl, progress, poll), seconds);
}

/** A node keeps answering for a while after the request, so only the time of its boot shows that it has rebooted. */
function bootReasons(formerBoot: string | undefined, status: Observation<{ bootedAt: string }>): Unmet[] {
  const summary = "it is rebooting";
  if (!status.isKnown) return [{ text: `${summary}: ${status.reason}`, summary, phase: undefined }];
  return status.value.bootedAt === formerBoot ? [summary] : [];
}
