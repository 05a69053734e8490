/**
 * Gate for all changes to running nodes, including upgrades. The program changes one node after another, and the gate
 * decides whether the next change can start. If the state of the cluster is unknown, it rejects the change. A drain takes
 * minutes, so the gate decides again after it.
 */

import { messageOf } from "../../model/message.ts";
import { controlPlanesOf, type EtcdHealth, type GateNode } from "../clients/cluster-nodes.ts";
import { nodeOf, Operation, type Tools } from "../clients/cluster-tools.ts";
import { describeAbsence, owingReboot } from "../health/absence.ts";
import { notHealthy, refusal } from "../health/gate-errors.ts";
import { Leaders, waitForLeaders } from "../health/leader-election.ts";
import type { Before } from "../health/node-health.ts";
import { type GateOptions, type NodeUpdate, RolloutState } from "../health/rollout-state.ts";
import type { ToleranceResult } from "../health/tolerance.ts";
import { uncordonAfter } from "./drain.ts";
import { rebootNode, waitForBoot } from "./reboot-node.ts";
import { WaveDrain } from "./wave-drain.ts";

/**
 * Allows changes to one node at a time, or to as many workers as the rollout allows. Each change is between
 * {@link enter} and {@link leave}.
 */
export class Gate extends Operation<GateOptions> {
  private readonly rollout = new RolloutState(this.options);
  private readonly drains = new WaveDrain(this.options, this.rollout.inProgress);

  /** Waits until the cluster tolerates the absence of a node, and drains the node if it will reboot. */
  async enter(node: GateNode, tools: Tools, update: NodeUpdate, etcd?: EtcdHealth[]): Promise<void> {
    this.rollout.inProgress.set(node.name, update);
    try {
      let seen = await this.rollout.waitForOthers(node, update.reboot, tools, etcd);
      // A setting that an interrupted run has left untested on one control plane must not reach a second one.
      const others = controlPlanesOf(this.options.cluster.nodes).filter(({ name }) => name !== node.name);
      const isRisky = update.owesReboot && node.role === "controlplane";
      for (const other of isRisky ? owingReboot(others, seen.nodes ?? []) : []) {
        await this.finishReboot(other);
        seen = await this.rollout.waitForOthers(node, true, tools);
      }
      const isLeading = update.changesLeaders && node.role === "controlplane" && this.options.requireReady;
      if (isLeading) {
        if (seen.nodes?.length !== 0) await waitForLeaders(this.options, tools, update.formerName ?? node.name);
        // No other control plane may run yet.
        update.leaders = new Leaders();
      }
      await update.trial?.();
      if (update.reboot) {
        const before = stateBefore(node, seen, tools);
        update.before = await (update.cutsPower ? before.catch(() => undefined) : before);
        const isReady = seen.nodes?.some(({ name, ready }) => name === node.name && ready);
        update.isHung = update.cutsPower && (seen.nodes?.length === 0 || (!update.before && !isReady));
        this.options.announce?.(`${node.name} ${update.isHung ? "reboots" : "is drained and reboots"}`);
        if (update.isHung) this.options.log(`${node.name} is not drained, because it does not answer`);
        else await this.drain(node, update, seen, tools);
      } else if (isLeading || update.trial) await this.rollout.waitForOthers(node, false, tools);
    } catch (error) {
      this.rollout.inProgress.delete(node.name);
      throw refusal(this.options, node.name, error);
    }
  }

  /** Names the nodes that were seen to be broken, and whose next change can repair them. */
  expectRepairs(names: string[]): void {
    for (const name of names) this.rollout.broken.add(name);
  }

  /** Like {@link enter}, for a change of the node's VM. @throws Error with only the reason */
  async enterWithVm(node: GateNode, tools: Tools, isDrained: boolean): Promise<void> {
    const update: NodeUpdate = { reboot: false, cordoned: false, change: "has a changed VM" };
    this.rollout.inProgress.set(node.name, update);
    try {
      const seen = await this.rollout.waitForOthers(node, true, tools);
      // The change can repair a machine that does not answer.
      update.before = await stateBefore(node, seen, tools).catch(() => undefined);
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
   * @param rebooted whether an expected reboot must have happened. @default true
   * @throws Error if it does not become healthy in time; the gate then blocks the next node
   */
  async leave(name: string, rebooted = true): Promise<void> {
    const update = this.rollout.inProgress.get(name);
    if (!update) return;
    const node = nodeOf(this.options.cluster, name);
    update.reboot &&= rebooted;
    // Until the node is known to be healthy, later changes must not treat it as a node that is still starting.
    this.rollout.unhealthy.set(name, update);
    try {
      await this.tools.use(async (tools) => {
        if (update.reboot && update.owesReboot) {
          await this.rollout.waitForOthers(node, false, tools).catch((error: unknown) => {
            throw refusal(this.options, name, error, "has its new configuration but was not rebooted");
          });
          await rebootNode(node, tools, { update, progress: this.options.progress });
        }
        const missing = await this.rollout.waitForHealth(node, update, tools);
        if (missing.length > 0) throw notHealthy(this.options, node, update, missing);
      });
    } finally {
      this.rollout.inProgress.delete(name);
    }
  }

  /**
   * Drains a node, runs work that reboots it, and waits until it is healthy again.
   * @param change description of the work for messages: "was upgraded"
   * @param isSame whether the node starts with the same system and configuration. @default false
   */
  async restart(
    name: string,
    change: string,
    work: (tools: Tools, node: GateNode, update: NodeUpdate) => Promise<void>,
    isSame = false,
    { formerName = name, cutsPower }: Pick<NodeUpdate, "formerName" | "cutsPower"> = {},
  ): Promise<void> {
    const node = nodeOf(this.options.cluster, name);
    await this.tools.use(async (tools) => {
      const update: NodeUpdate = {
        reboot: true,
        cordoned: false,
        change,
        changesLeaders: !isSame,
        formerName,
        cutsPower,
      };
      await this.enter(node, tools, update);
      try {
        await work(tools, node, update);
      } catch (error) {
        // The node may have rebooted or not. In both cases, it is uncordoned once it is healthy.
        const left = await this.leave(name, false).then(() => "", messageOf);
        throw left ? new Error(`${messageOf(error)}; ${left}`) : error;
      }
      if (update.hasBooted === undefined)
        await waitForBoot(node, update.before?.bootedAt, tools.talosctl, this.options.progress);
    });
    await this.leave(name);
  }

  /** Drains and reboots a node, and waits until it is healthy again. */
  reboot(name: string): Promise<void> {
    return this.restart(
      name,
      "was rebooted",
      (tools, node, update) => rebootNode(node, tools, { update, progress: this.options.progress }),
      true,
    );
  }

  /**
   * Reboots the nodes whose configuration an interrupted run has applied without the reboot that it needs.
   * @param beforeRepair runs before each reboot, and can reject it. @default nothing
   */
  async finishReboots(beforeRepair?: () => Promise<void>): Promise<void> {
    const seen = await this.tools.use(async ({ kubectl }) => (await kubectl()).nodes()).catch(() => []);
    for (const node of owingReboot(this.options.cluster.nodes, seen)) {
      await beforeRepair?.();
      await this.finishReboot(node);
    }
  }

  private finishReboot(node: GateNode): Promise<void> {
    this.options.log(describeAbsence({ node, remedy: "finish" }, this.options.cluster.name));
    return this.reboot(node.name);
  }

  /** Waits until the cluster tolerates another system on these nodes, and changes none. @throws Error if it does not */
  async admit(names: string[]): Promise<void> {
    const node = nodeOf(this.options.cluster, names[0] ?? "");
    await this.tools
      .use(async (tools) => {
        const seen = await this.rollout.waitForOthers(node, true, tools, undefined, names);
        if (node.role === "controlplane" && seen.nodes?.length !== 0)
          await waitForLeaders(this.options, tools, node.name);
      })
      .catch((error: unknown) => {
        throw refusal(this.options, node.name, error);
      });
  }

  /**
   * Begins to move the leadership away from a control plane that changes next, if the cluster is healthy. This only saves
   * time: the gate still waits for the new leaders, and reports any problem then.
   */
  async beginHandover(node: GateNode, tools: Tools): Promise<void> {
    if (node.role !== "controlplane" || !this.options.requireReady) return;
    if (await this.rollout.tolerates(node, tools).catch(() => false))
      await new Leaders(node.name).reasons(tools).catch(() => []);
  }

  /** Drains a node, and checks the others again. Uncordons it if the cluster no longer tolerates its absence. */
  private async drain(node: GateNode, update: NodeUpdate, { nodes }: ToleranceResult, tools: Tools): Promise<void> {
    const { formerName = node.name } = update;
    if (nodes?.length === 0) this.options.log(`${node.name} is not drained, because Kubernetes does not answer`);
    const seen = (nodes ?? (await (await tools.kubectl()).nodes())).find(({ name }) => name === formerName);
    if (!seen) return;
    const api = await tools.kubectl();
    update.cordoned = await this.drains.drain(seen, api);
    try {
      // Replicas are not checked again, because the drain itself has evicted some.
      const { pods } = await this.rollout.waitForOthers(node, false, tools);
      if (update.before && pods) update.before.containers = pods.map(({ container }) => container);
      if (update.owesReboot) await api.markPending(seen, "configuration", "applied");
    } catch (error) {
      throw update.cordoned ? await uncordonAfter(error, formerName, api) : error;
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
