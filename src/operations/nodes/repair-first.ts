/**
 * Applies new configurations to broken nodes first, outside of Pulumi. Pulumi starts with the control plane nodes,
 * whose health check waits for the broken nodes, so it would never get to apply the fix. Its order can't depend on the
 * nodes' health, because that order is part of a saved plan.
 */

import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { offlineHint } from "../../model/offline.ts";
import { changedPathsOf } from "../../talos/config/configuration-diff.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import { Operation } from "../clients/operation.ts";
import { changesBootSettings } from "../configuration/boot-settings.ts";
import { configurationProblem } from "../configuration/configuration-problem.ts";
import { changedUplinkKeys } from "../configuration/uplink-settings.ts";
import { NodeChanges, type NodeChangesOptions } from "../gate/node-changes.ts";
import { UplinkTrial } from "../gate/uplink-trial.ts";
import { findBroken } from "../health/broken-nodes.ts";
import { waitingFor } from "../health/wait-causes.ts";
import { sameVersions, versionsIn } from "../observed/configured-versions.ts";

interface Repair {
  node: GateNode;
  running: string;
  next: string;
}

interface RepairOptions extends NodeChangesOptions {
  /** Nodes that `--target` or `--exclude` leaves out. @default none */
  spared?: ReadonlySet<string>;
}

export class RepairFirst extends Operation<RepairOptions> {
  private started?: Promise<void>;

  /**
   * Runs once, before the first node gets another configuration.
   * @param first the node with which Pulumi begins
   * @throws Error if a new configuration does not repair its node
   */
  run(first: string): Promise<void> {
    const { cluster } = this.options;
    // Keep the usual order if the endpoint changes, because the control plane nodes must get the new one first.
    if (cluster.isNew || cluster.hasNewEndpoint) return Promise.resolve();
    this.started ??= this.repairAll(first);
    return this.started;
  }

  private async repairAll(first: string): Promise<void> {
    const { cluster, requireReady } = this.options;
    const tools = await this.live.connect();
    const broken = await observe(() => findBroken(cluster.nodes, tools));
    // If Kubernetes does not answer, check all nodes, because any of them can be waiting for time synchronization.
    const candidates = broken.isKnown ? broken.value : cluster.nodes;
    const repairs = (await Promise.all(candidates.map((node) => this.repairOf(node, tools)))).flat();
    const left: Repair[] = [];
    for (const repair of repairs) if (!(await this.supplyTime(repair, tools))) left.push(repair);
    // Skip nodes whose versions change. The upgrade handles them: see upgrade/broken-first.ts.
    const due = left.filter(({ running, next }) => sameVersions(versionsIn(running), versionsIn(next)));
    if (!broken.isKnown || !requireReady || due.every(({ node }) => node.name === first)) return;
    const changes = new NodeChanges(this.options);
    changes.gate.expectRepairs(due.map(({ node }) => node.name));
    for (const repair of due) await this.repair(repair, changes, tools);
  }

  /**
   * Returns the configuration change that may repair a node. Empty if the node doesn't answer or gets a new address, or
   * if the change is empty or would be refused. The node's own hook handles those cases.
   */
  private async repairOf(node: GateNode, tools: Tools): Promise<Repair[]> {
    if (this.options.spared?.has(node.name)) return [];
    const { talosctl } = tools;
    const active = await observe(() => talosctl.machineConfiguration(node, { timeoutSeconds: 10 }));
    if (!active.isKnown || node.nextAddress) return [];
    const running = await new UplinkTrial(node, this.options, tools).afterEarlierTrial(active.value);
    const next = await this.options.machineConfiguration(node.name);
    if (changedPathsOf(running, next).length === 0) return [];
    const problem = await configurationProblem(node, running, next, this.options.cluster, talosctl).catch(messageOf);
    return problem ? [] : [{ node, running, next }];
  }

  /**
   * Applies new network settings to a node whose boot is stuck on time synchronization. Such a node runs neither etcd
   * nor a kubelet, so this needs no health gate, and works even if all nodes are stuck. Returns false for other nodes.
   */
  private async supplyTime({ node, running, next }: Repair, tools: Tools): Promise<boolean> {
    const { log, lock, progress } = this.options;
    const lacksTime = async (): Promise<boolean> => {
      const { stage, unmetConditions } = await tools.talosctl.machineStatus(node);
      return stage === "booting" && unmetConditions.some(({ name }) => name === "time");
    };
    if (changedUplinkKeys(running, next).length === 0 || !(await lacksTime())) return false;
    await lock.hold();
    log(`${node.name} has no time: it gets its new network settings before the other nodes`);
    const poll = waitingFor(node, tools.talosctl, progress, async () =>
      (await lacksTime()) ? [`${node.name} is booting`] : [],
    );
    await new UplinkTrial(node, this.options, tools).repair(running, next, poll);
    return true;
  }

  private async repair(repair: Repair, changes: NodeChanges, tools: Tools): Promise<void> {
    const { node, next } = repair;
    this.options.log(`${node.name} is not healthy: it gets its new configuration before the other nodes`);
    await changes.before(node.name, node.address);
    await this.undoIfFailed(repair, tools, async () => {
      await tools.talosctl.applyConfiguration(node, next, ["--mode", "auto"]);
      await changes.after(node.name);
    });
  }

  /**
   * Restores the node's previous configuration if `work` fails. The Pulumi state does not have the change yet, so
   * reverting the stack file would not update the node.
   */
  private async undoIfFailed({ node, running, next }: Repair, tools: Tools, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      const atBoot = "is undone when its machine restarts";
      const undo = async (mode: string) =>
        (await observe(() => tools.talosctl.applyConfiguration(node, running, ["--mode", mode]))).isKnown;
      let state = "could not be undone";
      if (await undo("no-reboot"))
        state = changesBootSettings(next, running, this.options.cluster.talos) ? atBoot : "was undone";
      else if (await undo("staged")) state = atBoot;
      throw new Error(`the change has not repaired ${node.name}, and ${state}: ${messageOf(error)}; ${offlineHint}`, {
        cause: error,
      });
    }
  }
}
