/**
 * Tries new gateways, DNS servers and NTP servers on a node before it stores them. A node that can't reach these
 * servers stays healthy until its next image pull or boot, so no health check would stop the rollout. In the mode
 * `try`, Talos only keeps a configuration in memory, and reverts it after a timeout, unless another configuration is
 * applied first.
 * Source: github.com/siderolabs/talos, v1.13.9 and v1.14.1: v1alpha1_server.go (`ApplyConfiguration`).
 */

import { settingsPlace, stackFileCommand } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import { describeSetting } from "../../model/answers.ts";
import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { offlineHint } from "../../model/offline.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { settingAt } from "../../talos/config/patches/stack-patches.ts";
import { LastingError, pause, tryUntil } from "../../util/wait.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { during, reporting } from "../clients/progress.ts";
import {
  changedUplinkKeys,
  changesRegistryAccess,
  synchronizesTime,
  withUplinkOf,
} from "../configuration/uplink-settings.ts";
import { dnsProblem, registryProblem, timeProblem } from "../observed/connectivity.ts";
import { readableError } from "../observed/node-causes.ts";

/**
 * `settle`: until new settings are active. `probes` and `repair`: timeouts for the probes and for a repair to succeed.
 * `trial`: until Talos reverts the settings.
 */
const seconds = { settle: 5, probes: 20, repair: 100, trial: 120 };

/** First line of a trial configuration. Talos keeps comments, so this shows whether a trial is still active. */
const mark = "# Orrery is trying these network settings. The node has not stored them.\n";

interface Probe {
  server: string;
  problem: () => Promise<string | undefined>;
}

export class UplinkTrial {
  private readonly node: GateNode;
  private readonly options: Pick<OperationOptions, "cluster" | "log" | "progress">;
  private readonly tools: Tools;

  constructor(node: GateNode, options: UplinkTrial["options"], tools: Tools) {
    this.node = node;
    this.options = options;
    this.tools = tools;
  }

  /**
   * Checks that the node still reaches the servers that it reaches now.
   * @param options.staysActive whether working settings remain, because the caller applies `next` immediately
   * @throws LastingError if it loses one of them
   */
  async run(next: string, { staysActive }: { staysActive: boolean }): Promise<void> {
    const { node, options } = this;
    const running = await this.tools.talosctl.machineConfiguration(node);
    const keys = changedUplinkKeys(running, next)
      .map((key) => `\`${key}\``)
      .join(" and ");
    const activity = `trying the new ${keys} on ${node.name}`;
    const probes = await during(activity, options.progress, () => this.workingProbes(running, next));
    if (probes.length === 0) {
      options.log(
        `cannot check the new ${keys}: nodes of cluster ${options.cluster.name} reach no DNS server, NTP server or registry before the change`,
      );
    }
    const lost = await during(activity, options.progress, () => this.lostWith(withUplinkOf(running, next), probes));
    if (lost.length === 0 && staysActive) return;
    const unrestored = await this.undo(running);
    if (lost.length + unrestored.length === 0) return;
    throw new LastingError(
      `the trial of the new ${keys} has failed: ${[...lost, describeUndo(unrestored)].join("; ")}; ` +
        `correct the change in ${settingsPlace()}, then run \`up\` again; if the loss is intended, set ${describeSetting("rollout.requireReady", false)}`,
    );
  }

  /**
   * Tries new network settings on a broken node, and stores them if the node then works.
   * @param unmet returns what the node still lacks
   * @throws Error if they do not repair it
   */
  async repair(running: string, next: string, unmet: () => Promise<string[]>): Promise<void> {
    const configuration = withUplinkOf(running, next);
    const missing = await this.tryOut(configuration, unmet, seconds.repair);
    if (missing.length === 0) return this.apply(configuration, "no-reboot");
    const state = describeUndo(await this.undo(running));
    throw new Error(`the change has not repaired ${this.node.name}: ${[...missing, state, offlineHint].join("; ")}`);
  }

  /**
   * Waits until Talos has undone the trial of an interrupted run, whose settings would look as if they had been
   * checked.
   * @returns the configuration of the node after that
   * @throws Error if the trial does not end. Up to Talos 1.13, the dry run of a preview stops its timer
   */
  async afterEarlierTrial(running: string): Promise<string> {
    if (!running.startsWith(mark)) return running;
    const { name } = this.node;
    if ((await this.waitForUndo()).length === 0) return this.tools.talosctl.machineConfiguration(this.node);
    const reboot = stackFileCommand(`reboot ${hintedStack(this.options.cluster.name)} ${name}`);
    throw new Error(
      `${name} was not changed: it still has the network settings that an interrupted run has tried; ` +
        `run ${reboot} or restart its machine, which restores the previous ones, then run \`up\` again`,
    );
  }

  /**
   * Returns the probes that succeed before the change. Each gets two attempts, so that a lost packet does not drop it.
   */
  private async workingProbes(running: string, next: string): Promise<Probe[]> {
    const [node, { talosctl }] = [this.node, this.tools];
    const image = settingAt(mainDocumentOf(running), "machine.kubelet.image");
    const probes: Probe[] = [{ server: "DNS server", problem: () => dnsProblem(node, talosctl) }];
    if ([running, next].every(synchronizesTime))
      probes.push({ server: "NTP server", problem: () => timeProblem(node, talosctl) });
    if (typeof image === "string" && !changesRegistryAccess(running, next))
      probes.push({ server: "registry", problem: () => registryProblem(node, image, talosctl) });
    const problems = await Promise.all(
      probes.map(async ({ problem }) => (await problem().catch(messageOf)) && problem()),
    );
    return probes.filter((_, index) => problems[index] === undefined);
  }

  /**
   * Applies a configuration on trial, and returns the first probe that then fails. Further failures are omitted,
   * because they usually follow from it: without DNS, the NTP server and the registry fail too.
   */
  private lostWith(configuration: string, probes: Probe[]): Promise<string[]> {
    const lost = async (): Promise<string[]> => {
      // Even without probes, check that this computer still reaches the node.
      await this.tools.talosctl.machineStatus(this.node);
      const results = probes.map(async ({ server, problem }) => {
        const error = await problem();
        return error === undefined ? [] : `it no longer reaches a ${server} (${readableError(error)})`;
      });
      return (await Promise.all(results)).flat().slice(0, 1);
    };
    return this.tryOut(configuration, lost, seconds.probes);
  }

  private async tryOut(
    configuration: string,
    unmet: () => Promise<string[]>,
    timeoutSeconds: number,
  ): Promise<string[]> {
    try {
      await this.apply(mark + configuration, "try", "--timeout", `${seconds.trial}s`);
    } catch (error) {
      // The settings may be active despite the error, if a new route has cut off the response. The caller undoes them.
      return [messageOf(error)];
    }
    await pause(seconds.settle);
    return tryUntil(unmet, timeoutSeconds);
  }

  /**
   * Restores the previous configuration. If the node is unreachable, waits until Talos reverts the trial itself.
   * Returns the reasons if the restore is not confirmed.
   */
  private async undo(running: string): Promise<string[]> {
    const restored = await observe(() => this.apply(running, "no-reboot"));
    return restored.isKnown ? [] : this.waitForUndo();
  }

  private waitForUndo(): Promise<string[]> {
    const { node, tools, options } = this;
    const poll = reporting(
      `waiting until ${node.name} has its previous network settings`,
      options.progress,
      async () => {
        const configuration = await tools.talosctl.machineConfiguration(node, { timeoutSeconds: 10 });
        return configuration.startsWith(mark) ? ["the trial has not ended"] : [];
      },
    );
    return tryUntil(poll, seconds.trial + 30);
  }

  private async apply(configuration: string, ...mode: string[]): Promise<void> {
    await this.tools.talosctl.applyConfiguration(this.node, configuration, ["--mode", ...mode], { timeoutSeconds: 20 });
  }
}

function describeUndo(unrestored: string[]): string {
  return unrestored.length === 0
    ? "it has its previous settings again"
    : `restart its machine, which restores its previous settings (${unrestored.join("; ")})`;
}
