/**
 * The gate is the health check and drain that every change to a running node passes, including upgrades. It only lets a
 * change start if the cluster is known to tolerate losing the node. A drain takes minutes, so the gate checks again
 * after it.
 */

import { messageOf } from "../../model/message.ts";
import { errorBehind, observe } from "../../model/observation.ts";
import { nodeOf } from "../clients/cluster-description.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import { Operation } from "../clients/operation.ts";
import { describeAbsence, owingReboot } from "../health/absence.ts";
import { notHealthy, refusal } from "../health/gate-errors.ts";
import { Leaders, waitForLeaders } from "../health/leader-election.ts";
import type { Before } from "../health/node-health.ts";
import { type GateOptions, type NodeUpdate, RolloutState, type Wait } from "../health/rollout-state.ts";
import type { ToleranceResult } from "../health/tolerance.ts";
import { uncordonAfter } from "./drain.ts";
import { isHung, isSilent, planEntry } from "./entry-decision.ts";
import { rebootNode, waitForBoot } from "./reboot-node.ts";
import { WaveDrain } from "./wave-drain.ts";

export type Outcome = "changed" | "failed";

interface Preparation extends Pick<Wait, "etcd"> {
  /** Tries out new network settings. It runs after the health check and before the drain, and throws to refuse. */
  trial: (() => Promise<void>) | "none";
}

interface Restart extends Pick<NodeUpdate, "formerName" | "cutsPower"> {
  /** Whether the node starts with the same system and configuration. @default false */
  staysSame?: boolean;
}

/**
 * Allows changes to one node at a time, or to as many workers as the rollout allows. Each change is between
 * {@link enter} and {@link leave}.
 */
export class Gate extends Operation<GateOptions> {
  private readonly rollout = new RolloutState(this.options);
  private readonly drains = new WaveDrain(this.options, this.rollout.inProgress);

  /** Waits until the cluster tolerates the absence of a node, and drains the node if it will reboot. */
  async enter(node: GateNode, tools: Tools, update: NodeUpdate, { etcd, trial }: Preparation): Promise<void> {
    const { cluster, requireReady } = this.options;
    const check = (wait: Wait): Promise<ToleranceResult> => this.rollout.waitForOthers(node, tools, wait);
    this.rollout.inProgress.set(node.name, update);
    try {
      let seen = await check({ interrupts: update.reboot, etcd });
      const entry = { node, update, hasTrial: trial !== "none", planned: cluster.nodes, requireReady };
      const { steps, checksLeaders } = planEntry({ ...entry, seen: seen.nodes });
      if (checksLeaders) update.leaders = new Leaders();
      for (const step of steps) {
        switch (step.action) {
          case "finish-reboot":
            await this.finishReboot(step.node);
            seen = await check({ interrupts: true });
            break;
          case "hand-over-leaders":
            await waitForLeaders(this.options, tools, update.formerName ?? node.name);
            break;
          case "try-settings":
            if (trial !== "none") await trial();
            break;
          case "drain":
            await this.prepareReboot(node, update, seen, tools);
            break;
          case "check-again":
            await check({ interrupts: false });
        }
      }
    } catch (error) {
      this.rollout.inProgress.delete(node.name);
      throw refusal(this.options, node.name, error);
    }
  }

  /** Notes the node's boot, so that {@link leave} can tell that it has rebooted, and drains it. */
  private async prepareReboot(node: GateNode, update: NodeUpdate, seen: ToleranceResult, tools: Tools): Promise<void> {
    const before = await observe(() => stateBefore(node, seen, tools));
    if (before.isKnown) update.before = before.value;
    else if (!update.cutsPower) throw errorBehind(before);
    // Check that the machine at the address is this node. A power cycle needs no check, because it goes by the VM ID.
    if (!update.cutsPower) await tools.talosctl.requireOwnMachine({ ...node, formerName: update.formerName });
    update.isHung = isHung({ node, update, seen: seen.nodes }, { hasTalosAnswered: before.isKnown });
    this.options.announce?.(`${node.name} ${update.isHung ? "reboots" : "is drained and reboots"}`);
    if (update.isHung) this.options.log(`${node.name} is not drained, because it does not answer`);
    else await this.drain(node, update, seen, tools);
  }

  /** Notes broken nodes whose next change may repair them, so that they do not wait for each other's health. */
  expectRepairs(names: string[]): void {
    for (const name of names) this.rollout.broken.add(name);
  }

  /**
   * Like {@link enter}, for a change of the node's VM. Its errors lack the node's name and hint: the caller adds them.
   */
  async enterWithVm(node: GateNode, tools: Tools, { isDrained }: { isDrained: boolean }): Promise<void> {
    const update: NodeUpdate = { reboot: false, cordoned: false, change: "has a changed VM" };
    this.rollout.inProgress.set(node.name, update);
    try {
      const seen = await this.rollout.waitForOthers(node, tools, { interrupts: true });
      const before = await observe(() => stateBefore(node, seen, tools));
      // Continue without the boot time if the machine does not answer, because the change can repair it.
      if (before.isKnown) update.before = before.value;
      if (!isDrained) return;
      this.options.announce?.(`${node.name} is drained, and its VM restarts`);
      await this.drain(node, update, seen, tools);
    } catch (error) {
      this.rollout.inProgress.delete(node.name);
      throw error;
    }
  }

  /**
   * Runs after a change of a node: waits until it is healthy and uncordons it.
   * @param outcome with `failed`, the gate neither reboots the node nor requires that it has rebooted, because the
   * change may have failed before the reboot
   * @throws Error if it does not become healthy in time; the gate then blocks the next node
   */
  async leave(name: string, outcome: Outcome = "changed"): Promise<void> {
    const update = this.rollout.inProgress.get(name);
    if (!update) return;
    const node = nodeOf(this.options.cluster, name);
    if (outcome === "failed") update.reboot = false;
    // Mark the node as unhealthy until a health check passes. If this method throws, the mark stays, and later changes
    // check the cluster only once, instead of waiting for this node as if it were still starting.
    this.rollout.unhealthy.set(name, update);
    try {
      const tools = await this.live.connect();
      if (update.reboot && update.owesReboot) {
        await this.rollout.waitForOthers(node, tools, { interrupts: false }).catch((error: unknown) => {
          throw refusal(this.options, name, error, "has its new configuration but was not rebooted");
        });
        await rebootNode(node, tools, { update, progress: this.options.progress });
      }
      const missing = await this.rollout.waitForHealth(node, update, tools);
      if (missing.length > 0) throw notHealthy(this.options, node, update, missing);
    } finally {
      this.rollout.inProgress.delete(name);
    }
  }

  /**
   * Drains a node, runs work that reboots it, and waits until it is healthy again.
   * @param change description of the work for messages: "was upgraded"
   */
  async restart(
    name: string,
    change: string,
    work: (tools: Tools, node: GateNode, update: NodeUpdate) => Promise<void>,
    { staysSame = false, formerName = name, cutsPower }: Restart = {},
  ): Promise<void> {
    const node = nodeOf(this.options.cluster, name);
    const tools = await this.live.connect();
    const update: NodeUpdate = {
      reboot: true,
      cordoned: false,
      change,
      changesLeaders: !staysSame,
      formerName,
      cutsPower,
    };
    await this.enter(node, tools, update, { trial: "none" });
    try {
      await work(tools, node, update);
    } catch (error) {
      // The node may have rebooted or not. In both cases, it is uncordoned once it is healthy.
      const left = await this.leave(name, "failed").then(() => "", messageOf);
      throw left ? new Error(`${messageOf(error)}; ${left}`, { cause: error }) : error;
    }
    if (update.hasBooted === undefined)
      await waitForBoot(node, update.before?.bootedAt, tools.talosctl, this.options.progress);
    await this.leave(name);
  }

  /** Drains and reboots a node, and waits until it is healthy again. */
  reboot(name: string, { viaFirmware = false } = {}): Promise<void> {
    return this.restart(
      name,
      "was rebooted",
      (tools, node, update) => rebootNode(node, tools, { update, viaFirmware, progress: this.options.progress }),
      { staysSame: true },
    );
  }

  /**
   * Reboots the nodes whose configuration an interrupted run has applied without the reboot that it needs.
   * @param beforeRepair runs before each reboot, and can reject it
   */
  async finishReboots(beforeRepair: () => Promise<void>): Promise<void> {
    const seen = await observe(() => this.live.kubernetes.nodes());
    // Without Kubernetes, skip this. The annotations that mark the missing reboots stay, so the next run finishes them.
    if (!seen.isKnown) return;
    for (const node of owingReboot(this.options.cluster.nodes, seen.value)) {
      await beforeRepair();
      await this.finishReboot(node);
    }
  }

  private finishReboot(node: GateNode): Promise<void> {
    this.options.log(describeAbsence({ node, remedy: "finish" }, this.options.cluster.name));
    return this.reboot(node.name);
  }

  /**
   * Waits until the cluster tolerates an upgrade of these nodes, without changing them. @throws Error if it does not
   */
  async admit(names: string[]): Promise<void> {
    const node = nodeOf(this.options.cluster, names[0] ?? "");
    try {
      const tools = await this.live.connect();
      const seen = await this.rollout.waitForOthers(node, tools, { interrupts: true, wave: names });
      if (node.role === "controlplane" && !isSilent(seen.nodes)) await waitForLeaders(this.options, tools, node.name);
    } catch (error) {
      throw refusal(this.options, node.name, error);
    }
  }

  /**
   * Begins to move the leases of the controller manager and the scheduler away from a control plane node that changes
   * next, if the cluster is healthy. This only saves time: the gate still waits for the new leaders, and reports any
   * problem then.
   */
  async beginHandover(node: GateNode, tools: Tools): Promise<void> {
    if (node.role !== "controlplane" || !this.options.requireReady) return;
    await observe(async () => {
      if (await this.rollout.tolerates(node, tools)) await new Leaders(node.name).reasons(tools);
    });
  }

  /** Drains a node, and checks the others again. Uncordons it if the cluster no longer tolerates its absence. */
  private async drain(node: GateNode, update: NodeUpdate, { nodes }: ToleranceResult, tools: Tools): Promise<void> {
    const { formerName = node.name } = update;
    const { kubernetes } = tools;
    if (isSilent(nodes)) this.options.log(`${node.name} is not drained, because Kubernetes does not answer`);
    const seen = (nodes ?? (await kubernetes.nodes())).find(({ name }) => name === formerName);
    if (!seen) return;
    if (seen.pending?.system || seen.unconfirmedSystem) update.hasWrittenSystem = true;
    update.cordoned = await this.drains.drain(seen, kubernetes);
    try {
      // Replicas are not checked again, because the drain itself has evicted some.
      const { pods } = await this.rollout.waitForOthers(node, tools, { interrupts: false });
      if (update.before && pods) update.before.containers = pods.map(({ container }) => container);
      if (update.owesReboot) await kubernetes.markPending(seen, "configuration", "applied");
    } catch (error) {
      throw update.cordoned ? await uncordonAfter(error, formerName, kubernetes) : error;
    }
  }
}

async function stateBefore(node: GateNode, { nodes, pods }: ToleranceResult, { talosctl }: Tools): Promise<Before> {
  return {
    bootedAt: (await talosctl.machineStatus(node)).bootedAt,
    bootId: nodes?.find(({ name }) => name === node.name)?.bootId,
    containers: pods?.map(({ container }) => container),
  };
}
