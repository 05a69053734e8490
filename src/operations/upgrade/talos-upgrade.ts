/**
 * Installs the planned Talos image (the system) on the nodes of a cluster, one wave after another. Each node passes the
 * gate: the health check and drain in `gate/gate.ts`.
 *
 * From Talos 1.13 on, a node writes the new system while it still runs pods, and is only drained for the reboot. The
 * written system cannot be withdrawn, and with GRUB a second write replaces the system to fall back to. Therefore the
 * node gets a mark in Kubernetes, which later runs read.
 *
 * Each node boots through its firmware. With kexec, a system that the firmware or the boot loader cannot start would
 * pass all health checks, and only fail at the next power cut. That also depends on the disk and NVRAM of each machine,
 * even a VM.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/lifecycle, and bootloader/grub (`flip`) of machined.
 */

import { cli } from "../../config/command-name.ts";
import { minorOf } from "../../config/compatibility.ts";
import { failuresOf, messageOf } from "../../model/message.ts";
import { awaitedLater, bestEffort } from "../../model/observation.ts";
import { requireWithin } from "../../util/wait.ts";
import { pullInstaller, writeAndReboot, writeSystem } from "../clients/installer.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { during } from "../clients/progress.ts";
import type { Gate } from "../gate/gate.ts";
import { bootSeconds, rebootNode } from "../gate/reboot-node.ts";
import { stageOf } from "../health/absence.ts";
import { runsSystem } from "../observed/configured-versions.ts";
import { readRunning } from "../observed/running-system.ts";
import { supplyExtensionFile } from "./extension-files.ts";
import { withExtensionSettings } from "./extension-settings.ts";
import { type UpgradeNode, writesWhileRunning } from "./survey.ts";

/** Number of nodes that pull the installer together, which spares the registry and the uplink. */
const pullsAtOnce = 10;

/** Value of a node's mark in Kubernetes while its installer may not have finished. */
const unfinished = "unfinished";

export interface TalosUpgradeOptions extends Pick<OperationOptions, "log" | "progress" | "machineConfiguration"> {
  gate: Pick<Gate, "admit" | "beginHandover" | "expectRepairs" | "restart">;
}

/** Pulls the installer on all nodes, so that a missing image stops the upgrade before any node is drained. */
export async function pullInstallers(nodes: UpgradeNode[], { talosctl }: Tools): Promise<void> {
  for (let done = 0; done < nodes.length; done += pullsAtOnce) {
    const pulls = nodes
      .slice(done, done + pullsAtOnce)
      .map(({ node, next }) => pullInstaller(talosctl, node, next.installer));
    const [failure] = await failuresOf(pulls);
    if (failure) throw new Error(failure);
  }
}

export class TalosUpgrade {
  private readonly options: TalosUpgradeOptions;
  private readonly tools: Tools;
  /** Whether the new system is on the disk of a node, by its name. */
  private readonly writes = new Map<string, Promise<boolean>>();
  /** Nodes that have the new system on their disk and have not been asked to reboot. */
  private readonly waiting = new Set<string>();

  constructor(options: TalosUpgradeOptions, tools: Tools) {
    this.options = options;
    this.tools = tools;
  }

  async run(waves: UpgradeNode[][]): Promise<void> {
    for (const [index, wave] of waves.entries()) {
      // Once a machine of their kind has booted the new system, the next workers write it while this wave reboots.
      const booted = new Set(waves.slice(0, index).flatMap((each) => each.map(({ kind }) => kind)));
      const ahead = (waves[index + 1] ?? []).filter(({ node, kind }) => node.role === "worker" && booted.has(kind));
      const failures = await this.upgradeWave(wave, ahead).catch((error: unknown) => [messageOf(error)]);
      if (failures.length === 0) continue;
      // Writes in progress must end first, so that the error lists all nodes with a new system on their disk.
      await Promise.all(this.writes.values().map(bestEffort));
      const waiting = [...this.waiting].map((name) => `${name} starts the new system at its next reboot`);
      throw new Error([...failures, ...waiting].join("; "));
    }
  }

  /** Returns the failures of its nodes. */
  private async upgradeWave(wave: UpgradeNode[], ahead: UpgradeNode[]): Promise<string[]> {
    if (wave.some((each) => writesWhileRunning(each) && !this.writes.has(each.node.name))) {
      await this.options.gate.admit(wave.map(({ node }) => node.name));
    }
    const failures = await failuresOf(wave.map((node) => this.write(node)));
    if (failures.length > 0) return failures;
    // Don't wait for the next wave's writes. A failed write stops the upgrade when it is that node's turn.
    for (const node of ahead) awaitedLater(this.write(node));
    return failuresOf(wave.map((node) => this.upgradeNode(node)));
  }

  private async upgradeNode(upgrade: UpgradeNode): Promise<void> {
    const { node, running, next } = upgrade;
    const { talos } = next;
    const { gate, log, progress } = this.options;
    const { talosctl } = this.tools;
    const change = running.talos === talos ? `another image of Talos ${talos}` : `Talos ${running.talos} -> ${talos}`;
    log(`${node.name}: ${change}`);
    const isWritten = await this.write(upgrade);
    const configuration = await this.options.machineConfiguration(node.name);
    let reason = "";
    let hasBegun = false;
    const restart = gate.restart(node.name, "was upgraded", async (tools, _, update) => {
      hasBegun = true;
      const install = (): Promise<string> => writeAndReboot(talosctl, node, next.installer);
      if (!isWritten) reason = await during(`installing Talos ${talos} on ${node.name}`, progress, install);
      else await rebootNode(node, tools, { update, viaFirmware: true, progress });
      this.waiting.delete(node.name);
      if (update.hasBooted) await requireWithin(bootSeconds, () => supplyExtensionFile(node, configuration, tools));
    });
    await restart.catch(async (error: unknown) => {
      if (!hasBegun) throw error;
      if ((await stageOf(node, talosctl, 0)) === undefined)
        throw new Error(`${messageOf(error)}; ${notBooting(node.name)}`);
      if (running.talos === talos || minorOf(running.talos) !== minorOf(talos)) throw error;
      throw new Error(`${messageOf(error)}; if Talos ${talos} is the cause, set ${running.talos} again`);
    });
    const after = await readRunning(node, talosctl);
    if (runsSystem({ ...after, installer: next.installer }, talos, next)) return;
    const [old, failed] =
      after.talos === talos ? ["its previous system", "the new one"] : [`Talos ${after.talos}`, talos];
    throw new Error(
      `${node.name} returned to ${old}, because ${failed} did not start on it${reason ? `: ${reason}` : ""}; ` +
        `check \`${cli("talosctl")} -n ${node.address} dmesg\` and the console of the machine`,
    );
  }

  /** Writes the new system once, without a reboot. Returns false if the node or `talosctl` cannot do that. */
  private write(upgrade: UpgradeNode): Promise<boolean> {
    const writing = this.writes.get(upgrade.node.name) ?? this.writeOnce(upgrade);
    this.writes.set(upgrade.node.name, writing);
    return writing;
  }

  private async writeOnce(upgrade: UpgradeNode): Promise<boolean> {
    const { node, next, seen } = upgrade;
    await this.tools.talosctl.requireOwnMachine(node);
    await this.stageExtensionSettings(upgrade);
    if (!writesWhileRunning(upgrade) || !seen?.bootId) return false;
    if (seen.pending?.system !== next.installer) {
      const { talosctl, kubernetes } = this.tools;
      await kubernetes.markPending(seen, "system", unfinished);
      const write = (): Promise<boolean> => writeSystem(talosctl, node, next.installer);
      if (!(await during(`writing Talos ${next.talos} to the disk of ${node.name}`, this.options.progress, write)))
        return false;
      await kubernetes.markPending(seen, "system", next.installer);
    }
    this.waiting.add(node.name);
    return true;
  }

  private async stageExtensionSettings({ node }: UpgradeNode): Promise<void> {
    const { talosctl } = this.tools;
    const next = await this.options.machineConfiguration(node.name);
    const staged = withExtensionSettings(await talosctl.machineConfiguration(node), next);
    if (staged) await talosctl.applyAtNextBoot(node, staged);
  }
}

/**
 * Returns the hint for a node that doesn't boot. The boot loader doesn't count failed boots, and Talos only rolls back
 * if it gets as far as its disks.
 */
function notBooting(node: string): string {
  return (
    `the upgrade boots ${node} through its firmware, as after a power cut, so check its console and its boot order; ` +
    `if the new system does not boot, ${node} does not return to the previous one automatically: ` +
    "see docs/troubleshooting.md#a-node-does-not-boot-after-an-upgrade"
  );
}
