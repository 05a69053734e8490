/**
 * Waits until Talos answers in a VM that has no configuration yet. Talos can hang on every such boot, when it reads
 * the cloud-init drive twice at the same time: for its configuration, and for its network. Only a reset ends that.
 */

import { RunError } from "@pulumi/pulumi";
import { qm } from "../../../config/command-name.ts";
import { messageOf } from "../../../model/message.ts";
import type { VmAddress, VmControl } from "../../../proxmox/vms/vm-control.ts";
import { type Unmet, waitUntil } from "../../../util/wait.ts";
import { type Progress, reporting } from "../../clients/progress.ts";
import type { NodeAddress, Talosctl } from "../../clients/talosctl.ts";
import type { NewVms } from "../../guards/deployed-stack.ts";
import { type Answer, answerOf } from "../../observed/liveness/talos-probe.ts";

interface FirstBootOptions {
  /** Returns a function that asks the Talos API of a node. */
  createProbe: () => Promise<(node: NodeAddress) => Promise<Answer>>;
  /** Knows which VMs this run has created. @default no VM is reset */
  newVms?: NewVms;
  vms: Pick<VmControl, "reset">;
  /** Returns undefined for bare metal. */
  vmOf: (node: string) => VmAddress | undefined;
  healthTimeoutSeconds: number;
  log: (message: string) => void;
  progress?: Progress;
}

/** Silence after which a boot counts as hung. A boot usually takes less than a minute. */
const hangSeconds = 300;
/** Time for which the Talos provider tries to send a configuration. */
const providerSeconds = 600;

/**
 * Probes a node's Talos API. If the machine is already configured, checks that it is this node, because Pulumi's Talos
 * provider would overwrite the configuration of any other.
 * @throws OtherMachine if the machine is another node
 */
export async function probeOwnMachine(node: NodeAddress, talosctl: Talosctl): Promise<Answer> {
  const answer = await answerOf(node, talosctl);
  // A machine that is still being installed can lack a name.
  if (answer.kind === "running" && answer.status.stage === "running") await talosctl.requireOwnMachine(node);
  return answer;
}

export class FirstBoots {
  private readonly options: FirstBootOptions;
  /** The wait for each node. A node with an entry is not reset again, because it may be configured by now. */
  private readonly waits = new Map<string, Promise<void>>();

  constructor(options: FirstBootOptions) {
    this.options = options;
  }

  /**
   * Waits for a node's Talos API before its first configuration. If Talos hangs, resets the VM once, but only if this
   * run has created the VM or started it with an erased system disk.
   * @throws RunError if Talos does not answer in time
   */
  require(node: NodeAddress): Promise<void> {
    const wait = this.waits.get(node.name) ?? this.wait(node);
    this.waits.set(node.name, wait);
    return wait;
  }

  /** Like {@link require}, but does nothing unless this run has started the VM with an empty system disk. */
  async requireIfCreated(node: NodeAddress): Promise<void> {
    if (this.options.newVms?.hasCreated(node.name)) await this.require(node);
  }

  /** Prevents the reset of a node's VM. Must be called before the node gets a configuration in any other way. */
  exempt(node: string): void {
    if (!this.waits.has(node)) this.waits.set(node, Promise.resolve());
  }

  private async wait(node: NodeAddress): Promise<void> {
    const { newVms, vmOf, healthTimeoutSeconds } = this.options;
    const vm = vmOf(node.name);
    if (!vm) return;
    let attempt = "";
    if (newVms?.hasCreated(node.name)) {
      if (!(await this.silence(node, hangSeconds))) return;
      attempt = await this.reset(node, newVms);
    }
    const reason = await this.silence(node, Math.max(providerSeconds, healthTimeoutSeconds));
    if (!reason) return;
    throw new RunError(
      `${node.name} does not answer at ${node.address}${attempt}: ${reason}\n` +
        `Talos can hang on its first boot while it reads the cloud-init drive: if the console of VM ${vm.vmId} stops at ` +
        `"downloading config", or shows maintenance mode without the address ${node.address}, ` +
        `run \`${qm()} reset ${vm.vmId}\` on ${vm.host}, then run \`up\` again\n` +
        `if the console shows maintenance mode with that address, check the route from this machine to port 50000 of ${node.address}`,
    );
  }

  /**
   * Waits for Talos to answer, and returns the last error if it stays silent. A probe that fails locally does not count
   * as silence.
   */
  private async silence(node: NodeAddress, seconds: number): Promise<string | undefined> {
    const { createProbe, progress } = this.options;
    // Create the probe first: inside the wait, a missing `talosctl` would count as silence and cause a reset.
    const probe = await createProbe();
    const poll = async (): Promise<Unmet[]> => {
      const answer = await probe(node);
      const isSilent = answer.kind === "silent" || answer.kind === "closed";
      return isSilent ? [{ text: answer.reason, phase: "its VM is booting", summary: "Talos does not answer" }] : [];
    };
    const [reason] = await waitUntil(reporting(`waiting for ${node.name}`, progress, poll), seconds);
    return reason;
  }

  /** Resets a VM that this run has created, and returns the outcome as a clause for the error message. */
  private async reset({ name }: NodeAddress, newVms: NewVms): Promise<string> {
    const { vms, log } = this.options;
    try {
      const vm = await newVms.proveCreated(name);
      if (!vm) return "";
      await vms.reset(vm);
      log(
        `reset VM ${vm.vmId} on ${vm.host}, because ${name} has not answered for ${hangSeconds / 60} minutes ` +
          "after its start; Talos can hang on its first boot",
      );
      return ", even after a reset of its VM";
    } catch (error) {
      return `, and its VM could not be reset (${messageOf(error)})`;
    }
  }
}
