/**
 * Describes the machine of a node that does not answer, and the next step. Pure functions.
 * Source: github.com/proxmox/pve-manager: PVE/Service/pvestatd.pm (the status in the list of guests is QEMU's run state).
 */
import { needsRealCluster, orrery, qm } from "../../config/command-name.ts";
import { failedWith } from "../../operations/clients/errors.ts";
import type { SilentNode } from "../../operations/observed/liveness/silent-nodes.ts";
import { isFaulty } from "../../operations/observed/liveness/talos-probe.ts";
import { foreignText } from "../../operations/observed/platform/foreign-text.ts";
import type { ListedGuest } from "../../proxmox/vms/vm-inventory.ts";
import type { VmOwnership } from "../../proxmox/vms/vm-ownership.ts";

export interface SeenNode extends SilentNode {
  /** Whether Kubernetes reports the node as ready, which it still does for a minute after the node went down. */
  isReady: boolean;
  /** @default it is bare metal */
  vm?: {
    vmId: number;
    ownership: VmOwnership;
    /** Its host, if Proxmox VE reports that as offline. */
    offlineHost?: string;
  };
}

export interface MachineState {
  /**
   * `lost`: its data is gone. `down`: it does not run, but can come back. `faulty`: it answers with an error. `silent`:
   * nothing shows that it is down.
   */
  kind: "lost" | "down" | "faulty" | "silent";
  reason: string;
  next: string;
}

const guide = "docs/lost-nodes.md";
const meanwhile = `to continue without it, see ${guide}#a-machine-that-waits-for-repair`;

/**
 * @param areAllStopped whether all silent nodes are stopped VMs. Only then does `power-on` help, because it waits for
 * every node
 */
export function machineState({ node, answer, vm }: SeenNode, stack: string, areAllStopped: boolean): MachineState {
  const up = `run \`${orrery(`up ${stack} --only --refresh`)}\``;
  const restores = "and prints the command that restores each lost volume";
  if ("status" in answer) {
    const reason = "it is in maintenance mode, without a configuration";
    return { kind: "lost", reason, next: `${up}, which installs it again, ${restores}` };
  }
  const hangs = vm ? `; if it hangs, run \`${orrery(`reboot ${stack} ${node.name} --power-cycle`)}\`` : "";
  const ownership = vm?.ownership;
  if (vm?.offlineHost && !isFaulty(answer)) {
    const next = `start ${vm.offlineHost}, or reconnect it; ${meanwhile}; if the host is lost, follow ${guide}#a-host-is-lost`;
    return { kind: "down", reason: `Proxmox VE reports its host ${vm.offlineHost} as offline`, next };
  }
  if (vm && ownership && ["lost", "restored", "copied"].includes(ownership.kind)) {
    const reason = `its VM ${vm.vmId} no longer exists`;
    // Another guest has its ID or its disks, which the user must settle first.
    if (ownership.kind !== "lost" || ownership.other)
      return { kind: "down", reason, next: "follow the warning about its VM" };
    return { kind: "lost", reason, next: `${up}, which creates it with empty disks, ${restores}` };
  }
  const guest = ownership?.kind === "own" ? ownership.guest : undefined;
  const halted = guest && haltedVm(guest, areAllStopped ? stack : undefined);
  if (halted) return { kind: "down", ...halted };

  if (answer.kind === "closed") {
    const reason = `its machine runs, but the Talos API at ${node.address} refuses connections`;
    return { kind: "faulty", reason, next: `wait if it is booting; otherwise, check its console${hangs}` };
  }
  if (answer.kind === "error") {
    const reason = foreignText().line(answer.reason);
    if (!failedWith(answer.reason, "tls")) return { kind: "faulty", reason, next: `check its console${hangs}` };
    if (!vm && answer.reason.includes("certificate has expired or is not yet valid")) {
      const next =
        "compare its clock on its console with yours; a machine without a battery-backed clock has a wrong date until it reaches an NTP server, so check its DNS and `ntpServers`; if both clocks are right, see docs/replace-credentials.md";
      return { kind: "faulty", reason, next };
    }
    const next =
      "check its name and its clock on its console; for expired credentials, see docs/replace-credentials.md";
    return { kind: "faulty", reason, next };
  }
  const silence = `Talos does not answer at ${node.address}`;
  if (!ownership) {
    const next = `power it on, or check its console and its cable; ${meanwhile}; if the machine or its disk is dead, follow ${guide}#a-bare-metal-machine-or-its-disk-is-lost`;
    return { kind: "silent", reason: `${silence}, and Orrery cannot see whether bare metal has power`, next };
  }
  if (guest?.status !== "running") {
    const cause = "reason" in ownership ? foreignText().line(ownership.reason) : "its host reports no status";
    const look = `\`${qm()} status ${vm?.vmId}\``;
    const next = `run \`status\` again with access to Proxmox VE, or run ${look} on its host`;
    return { kind: "silent", reason: `${silence}, and the state of its VM is unknown (${cause})`, next };
  }
  const reason = `its VM ${guest.vmId} on ${guest.host} runs${lockText(guest)}, but ${silence}`;
  if (guest.lock) return { kind: "silent", reason, next: `${unlockStep(guest)}, then run \`status\` again` };
  return { kind: "silent", reason, next: `check its console${hangs}; if its disk is empty, ${up}` };
}

export function isStopped({ vm }: SeenNode): boolean {
  return vm?.ownership.kind === "own" && vm.ownership.guest.status === "stopped" && !vm.ownership.guest.lock;
}

/** Returns undefined unless Proxmox VE reports that a VM does not run. @param stack is given if `power-on` can start it */
function haltedVm(guest: ListedGuest, stack: string | undefined): Omit<MachineState, "kind"> | undefined {
  const { vmId, host, status, lock } = guest;
  if (status === "running" || status === "unknown") return undefined;
  const is = (state: string): string => `its VM ${vmId} on ${host} is ${state}`;
  const start = `run \`${qm()} start ${vmId}\` on ${host}`;
  const resume = `run \`${needsRealCluster(`qm resume ${vmId}`)}\` on ${host}`;
  if (status === "stopped" && lock === "suspended") return { reason: is("hibernated"), next: start };
  const first = lock ? `${unlockStep(guest)}, then ` : "";
  const step = (state: string, next: string) => ({ reason: is(state + lockText(guest)), next: first + next });
  if (status === "stopped") return step("stopped", stack ? `run \`${orrery(`power-on ${stack}`)}\`` : start);
  if (status === "io-error") return step("paused after an I/O error", `free or repair its storage, and ${resume}`);
  if (["paused", "suspended", "prelaunch"].includes(status)) return step("paused", resume);
  return step(`in the state ${status}`, `run \`${qm()} stop ${vmId}\`, and ${start}`);
}

function lockText({ lock }: ListedGuest): string {
  return lock ? ` with the lock ${lock}` : "";
}

function unlockStep({ vmId, host }: ListedGuest): string {
  return `wait for its task, or if none runs, run \`${qm()} unlock ${vmId}\` on ${host}`;
}
