/**
 * Gate for all changes to running nodes, including upgrades. The program changes one node after another, and the gate
 * decides whether the next change can start. If the state of the cluster is unknown, it rejects the change. A drain takes
 * minutes, so the gate decides again after it.
 */

import { messageOf } from "../../facts/message.ts";
import { requireWithin, waitUntil } from "../../machines/wait.ts";
import { Operation, type OperationOptions, type Tools } from "../clients/cluster-tools.ts";
import { changesBootSettings, changesOnlyInstaller } from "../configuration/boot-settings.ts";
import { configurationProblem, linkProblem } from "../configuration/configuration-problem.ts";
import { LockedError } from "../guards/cluster-lock.ts";
import { uncordonAfter } from "../nodes/drain.ts";
import {
  describeSilence,
  findMachine,
  movedProblem,
  secondMachineProblem,
  unknownMachineProblem,
} from "../nodes/find-machine.ts";
import { WaveDrain } from "../nodes/wave-drain.ts";
import { sameVersions, versionsIn } from "../upgrade/node-versions.ts";
import { describeAbsence, owingReboot } from "./absence.ts";
import { type EtcdHealth, type GateNode, readEtcdHealth } from "./health.ts";
import { changesLeaders, Leaders, waitForLeaders } from "./leaders.ts";
import { Lock } from "./lock.ts";
import { type Before, nodeReasons } from "./node-health.ts";
import { reporting } from "./progress.ts";
import { Tolerance, type Verdict } from "./tolerance.ts";

/** Least time for a machine to answer after a reboot, in seconds: `talosctl`'s default. Servers test their hardware. */
export const bootSeconds = 1800;

export interface GateOptions extends OperationOptions {
  /** Restores absent nodes first, because the cluster may not tolerate another one. */
  rejoin: (change: "machines" | "configurations") => Promise<void>;
  /** Upgrades the cluster to the versions of its new configurations, once in a run. */
  upgrade: () => Promise<void>;
  /** True if the last successful `up` had another Kubernetes version. @default false */
  isUpgrade?: boolean;
  /** Command that tries again after a failure, for messages. @default "up" */
  retry?: string;
}

/** State of a node between the two hooks. */
interface Passage {
  before?: Before;
  reboot: boolean;
  /** Whether the gate reboots the node after its configuration was applied, because Talos does not. @default false */
  owesReboot?: boolean;
  cordoned: boolean;
  /** Whether the change can stop its controller manager or scheduler. @default false */
  changesLeaders?: boolean;
  /** Leaders that must work after the change. @default not checked */
  leaders?: Leaders;
  /** Change of the node, for messages. @default "applied its new configuration" */
  change?: string;
  /** Name of the node in Kubernetes before the change. @default its planned name */
  formerName?: string;
  /** Starts the next change of a machine. */
  done?: () => void;
}

/** Allows changes to one node at a time, or to as many workers as the rollout allows. */
export class Gate extends Operation<GateOptions> {
  private readonly passing = new Map<string, Passage>();
  /** Configured nodes that did not become healthy in time. */
  private readonly unhealthy = new Map<string, Passage>();
  /** Machines always change one at a time. */
  private readonly machines = new Lock();
  private readonly tolerance = new Tolerance(this.options);
  private readonly drains = new WaveDrain(this.options, this.passing);

  /**
   * Runs before a node gets a changed configuration.
   * @param endpoint to which the provider sends it. @default its `maintenanceAddress`, or else its address
   * @throws Error if the cluster does not tolerate its absence
   */
  async before(name: string, endpoint = this.node(name).maintenanceAddress): Promise<void> {
    const node = this.node(name);
    if (node.maintenanceAddress && endpoint === node.maintenanceAddress) {
      const problem = await this.tools.use((tools) => movedProblem(node, tools));
      if (problem) throw new Error(`${name} was not changed: ${problem}, then run \`up\` again`);
      // Its installation has failed, and the change can be the remedy.
      await this.beforeInstall(name);
      return this.options.isUpgrade ? this.beforeJoin() : undefined;
    }
    await this.tools.use(async (tools) => {
      const { talosctl, write } = tools;
      const conflict = (await secondMachineProblem(node, tools)) ?? (await unknownMachineProblem(node, tools));
      if (conflict) throw new Error(`${name} was not changed: ${conflict}`);
      const etcd = await readEtcdHealth(this.options.cluster.nodes, talosctl);
      // The control planes of a new cluster can be in the middle of their installation, and not answer.
      const isEmpty = async () => this.options.cluster.isNew || (await this.tools.notBootstrapped(talosctl));
      if (!etcd.some(({ healthy }) => healthy) && (await isEmpty())) return;
      await this.options.lock?.hold();
      await this.options.rejoin("configurations");
      const configuration = await this.options.machineConfiguration(name);
      const running = await talosctl.machineConfiguration(node).catch(async (error: unknown) => {
        if (node.macAddresses && !(await findMachine(node, tools)))
          throw new Error(`${describeSilence(node)}, then run \`up\` again (${messageOf(error)})`);
        throw this.refusal(name, error);
      });
      const problem = await configurationProblem(node, running, configuration, this.options.cluster, talosctl);
      if (problem) throw new Error(`${name} was not changed: ${problem}`);
      // A configuration with another Kubernetes version would only upgrade this node. After an interrupted upgrade, all
      // nodes can have the new one, but not the manifests.
      const isUpgrade = this.options.isUpgrade || !sameVersions(versionsIn(running), versionsIn(configuration));
      if (isUpgrade) await this.options.upgrade();
      if (changesOnlyInstaller(running, configuration)) return;
      const { reboot } = await talosctl
        .dryRun(node, await write(`${name}.yaml`, configuration))
        .catch((error: unknown) => {
          throw this.refusal(name, error);
        });
      const owesReboot = !reboot && changesBootSettings(running, configuration);
      const leaders = { changesLeaders: changesLeaders(running, configuration) };
      const passage = { reboot: reboot || owesReboot, owesReboot, cordoned: false, ...leaders };
      await this.enter(node, tools, passage, isUpgrade ? undefined : etcd);
    });
  }

  /** Runs before a bare-metal machine gets a configuration. @throws Error if it could not be reached afterwards */
  async beforeInstall(name: string): Promise<void> {
    const configuration = await this.options.machineConfiguration(name);
    const problem = await this.tools
      .use(({ talosctl }) => linkProblem(this.node(name), "", configuration, talosctl))
      // The provider waits for the machine.
      .catch(() => undefined);
    if (problem) throw new Error(`${name} was not installed: ${problem}`);
  }

  /** Runs before a node joins with a new Kubernetes version: its kubelet must not be newer than the API server. */
  async beforeJoin(): Promise<void> {
    if (!(await this.tools.use((tools) => this.hasCluster(tools)))) return;
    await this.options.lock?.hold();
    await this.options.rejoin("configurations");
    await this.options.upgrade();
  }

  /**
   * Drains a node, runs work that reboots it, and waits until it is healthy again.
   * @param change description of the work for messages: "was upgraded"
   * @param isSame whether the node starts with the same system and configuration. @default false
   */
  async restart(
    name: string,
    change: string,
    work: (tools: Tools, node: GateNode) => Promise<void>,
    isSame = false,
    formerName = name,
  ): Promise<void> {
    const node = this.node(name);
    await this.tools.use(async (tools) => {
      const passage: Passage = { reboot: true, cordoned: false, change, changesLeaders: !isSame, formerName };
      await this.enter(node, tools, passage);
      try {
        await work(tools, node);
      } catch (error) {
        // The node may have rebooted or not. In both cases, it is uncordoned once it is healthy.
        const left = await this.after(name, false).then(() => "", messageOf);
        throw left ? new Error(`${messageOf(error)}; ${left}`) : error;
      }
      await this.waitForBoot(node, passage, tools);
    });
    await this.after(name);
  }

  /** Drains and reboots a node, and waits until it is healthy again. */
  reboot(name: string): Promise<void> {
    return this.restart(name, "was rebooted", ({ talosctl }) => talosctl.reboot(this.node(name)), true);
  }

  /**
   * Reboots the nodes whose configuration an interrupted run has applied without the reboot that it needs.
   * @param beforeRepair runs before each reboot, and can reject it. @default nothing
   */
  async finishReboots(beforeRepair?: () => Promise<void>): Promise<void> {
    const seen = await this.tools.use(async ({ kubectl }) => (await kubectl()).nodes()).catch(() => []);
    for (const node of owingReboot(this.options.cluster.nodes, seen)) {
      await beforeRepair?.();
      this.options.log(describeAbsence({ node, remedy: "finish" }, this.options.cluster.name));
      await this.reboot(node.name);
    }
  }

  /** Waits until the cluster tolerates another system on these nodes, and changes none. @throws Error if it does not */
  async admit(names: string[]): Promise<void> {
    const node = this.node(names[0] ?? "");
    await this.tools
      .use(async (tools) => {
        await this.waitForOthers(node, true, tools, undefined, names);
        if (node.role === "controlplane") await waitForLeaders(this.options, tools, node.name);
      })
      .catch((error: unknown) => {
        throw this.refusal(node.name, error);
      });
  }

  /** Waits until the cluster tolerates the absence of a node, and drains the node if it will reboot. */
  private async enter(node: GateNode, tools: Tools, passage: Passage, etcd?: EtcdHealth[]): Promise<void> {
    this.passing.set(node.name, passage);
    try {
      const seen = await this.waitForOthers(node, passage.reboot, tools, etcd);
      const isLeading = passage.changesLeaders && node.role === "controlplane" && this.options.requireReady;
      if (isLeading) {
        await waitForLeaders(this.options, tools, passage.formerName ?? node.name);
        // No other control plane may run yet.
        passage.leaders = new Leaders();
      }
      if (passage.reboot) {
        passage.before = await stateBefore(node, seen, tools);
        await this.drain(node, passage, seen, tools);
      } else if (isLeading) await this.waitForOthers(node, false, tools);
    } catch (error) {
      this.passing.delete(node.name);
      throw this.refusal(node.name, error);
    }
  }

  /**
   * Runs before a change of a node's VM that restarts it or interrupts its network.
   * @param isDrained whether the pods of the node move elsewhere first
   */
  async beforeMachine(name: string, isDrained: boolean): Promise<void> {
    const node = this.node(name);
    const done = await this.machines.acquire();
    try {
      await this.tools.use(async (tools) => {
        if (!(await this.hasCluster(tools))) return done();
        await this.options.lock?.hold();
        await this.options.rejoin("machines");
        const passage: Passage = { reboot: false, cordoned: false, change: "has a changed VM", done };
        this.passing.set(name, passage);
        const seen = await this.waitForOthers(node, true, tools);
        // The change can repair a machine that does not answer.
        passage.before = await stateBefore(node, seen, tools).catch(() => undefined);
        if (isDrained) await this.drain(node, passage, seen, tools);
      });
    } catch (error) {
      this.passing.delete(name);
      done();
      throw this.refusal(name, error);
    }
  }

  /**
   * Returns false if all control planes are still empty, after waiting for those that boot. Control planes of a new
   * cluster can be unavailable because of the network that is about to be corrected.
   */
  private async hasCluster({ talosctl }: Tools): Promise<boolean> {
    const { isNew = false } = this.options.cluster;
    let empty = false;
    const reasons = await waitUntil(
      reporting("waiting for the cluster", this.options.progress, async () => {
        const etcd = await readEtcdHealth(this.options.cluster.nodes, talosctl);
        if (etcd.some(({ healthy }) => healthy)) return [];
        empty = await this.tools.notBootstrapped(talosctl);
        return empty ? [] : ["no control plane has a healthy etcd member"];
      }),
      isNew ? 0 : this.options.healthTimeoutSeconds,
    );
    return !empty && !(isNew && reasons.length > 0);
  }

  /**
   * Runs after a node got its configuration: waits until it is healthy and uncordons it.
   * @param rebooted whether an expected reboot must have happened. @default true
   * @throws Error if it does not become healthy in time; the gate then blocks the next node
   */
  async after(name: string, rebooted = true): Promise<void> {
    const passage = this.passing.get(name);
    if (!passage) return;
    const node = this.node(name);
    passage.reboot &&= rebooted;
    // Until the node is known to be healthy, later changes must not treat it as a node that is still starting.
    this.unhealthy.set(name, passage);
    try {
      await this.tools.use(async (tools) => {
        if (passage.reboot && passage.owesReboot) {
          await this.waitForOthers(node, false, tools).catch((error: unknown) => {
            throw this.refusal(name, error, "has its new configuration but was not rebooted");
          });
          await tools.talosctl.reboot(node);
          await this.waitForBoot(node, passage, tools);
        }
        const settle = reporting(`waiting for ${name}`, this.options.progress, () => this.settle(node, passage, tools));
        const missing = await waitUntil(settle, this.options.healthTimeoutSeconds);
        if (missing.length > 0) throw this.notHealthy(node, passage, missing);
      });
    } finally {
      this.passing.delete(name);
      passage.done?.();
    }
  }

  /** Waits until a machine answers after its reboot. {@link settle} reports one that does not. */
  private async waitForBoot(node: GateNode, { before }: Passage, { talosctl }: Tools): Promise<void> {
    const isBack = reporting(`waiting for ${node.name}`, this.options.progress, async () => {
      const status = await talosctl.machineStatus(node).catch(() => undefined);
      return status && status.bootedAt !== before?.bootedAt ? [] : ["it is rebooting"];
    });
    await waitUntil(isBack, bootSeconds - this.options.healthTimeoutSeconds);
  }

  /** Returns what a node still lacks, and uncordons it if that is nothing. */
  private async settle(node: GateNode, passage: Passage, tools: Tools): Promise<string[]> {
    try {
      const api = await tools.kubectl();
      const missing = await nodeReasons(node, passage.before, passage.reboot, tools.talosctl, api);
      if (missing.length === 0 && passage.leaders) missing.push(...(await passage.leaders.reasons(tools)));
      if (missing.length > 0) return missing;
      if (passage.cordoned) await api.uncordon(node.name, passage.reboot);
      if (passage.before) this.tolerance.recovery.restart();
      this.unhealthy.delete(node.name);
      return [];
    } catch (error) {
      return [messageOf(error)];
    }
  }

  /**
   * Waits until the cluster tolerates the absence of a node, and returns what the last check has read.
   * @param asked recent state of etcd. @default read from the nodes
   * @param wave nodes that are about to change together with it
   */
  private async waitForOthers(
    node: GateNode,
    interrupts: boolean,
    tools: Tools,
    asked?: EtcdHealth[],
    wave: string[] = [],
  ): Promise<Verdict> {
    const { requireReady, healthTimeoutSeconds, progress } = this.options;
    let etcd = asked;
    let verdict: Verdict = { reasons: [] };
    const check = reporting(`waiting to change ${node.name}`, progress, async () => {
      const change = { node, interrupts, etcd, changing: new Set([...wave, ...this.passing.keys()]) };
      etcd = undefined;
      await this.options.lock?.hold();
      verdict = await this.tolerance.check(change, tools);
      return [...new Set([...verdict.reasons, ...(requireReady ? await this.unhealthyReasons(tools) : [])])];
    });
    // A node that has not recovered from its own change by now will not do so during another timeout.
    await requireWithin(this.hasFailed() ? 0 : healthTimeoutSeconds, check);
    return verdict;
  }

  private hasFailed(): boolean {
    return [...this.unhealthy.keys()].some((name) => !this.passing.has(name));
  }

  /** A node that was unhealthy after a change can have recovered. */
  private async unhealthyReasons(tools: Tools): Promise<string[]> {
    const waiting = [...this.unhealthy].filter(([name]) => !this.passing.has(name));
    const reasons = waiting.map(([name, passage]) => this.settle(this.node(name), passage, tools));
    return (await Promise.all(reasons)).flat();
  }

  /** Drains a node, and checks the others again. Uncordons it if the cluster no longer tolerates its absence. */
  private async drain(node: GateNode, passage: Passage, { nodes }: Verdict, tools: Tools): Promise<void> {
    const { formerName = node.name } = passage;
    const seen = (nodes ?? (await (await tools.kubectl()).nodes())).find(({ name }) => name === formerName);
    if (!seen) return;
    const api = await tools.kubectl();
    passage.cordoned = await this.drains.drain(seen, api);
    try {
      // Replicas are not checked again, because the drain itself has evicted some.
      const { pods } = await this.waitForOthers(node, false, tools);
      if (passage.before && pods) passage.before.containers = pods.map(({ container }) => container);
      if (passage.owesReboot) await api.markPending(seen, "configuration", "applied");
    } catch (error) {
      throw passage.cordoned ? await uncordonAfter(error, formerName, api) : error;
    }
  }

  private notHealthy({ name, address }: GateNode, { cordoned, change }: Passage, missing: string[]): Error {
    const { healthTimeoutSeconds: seconds, retry } = this.options;
    const revert = change || retry ? "" : "if the change is the cause, revert it in the stack file, ";
    return new Error(
      `${name} ${change ?? "applied its new configuration"} but is not healthy after ${seconds} seconds: ${missing.join("; ")}; ` +
        `check \`talosctl -n ${address} dmesg\` and \`talosctl -n ${address} services\`${revert ? `; ${revert}` : ", "}then run ${this.retry} again` +
        `${cordoned ? ` and \`kubectl uncordon ${name}\`` : ""}`,
    );
  }

  private refusal(name: string, error: unknown, result = "was not changed"): Error {
    if (error instanceof LockedError) return new Error(`${name} ${result}: ${error.message}`);
    return new Error(
      `${name} ${result}, because cluster ${this.options.cluster.name} cannot lose it now: ${messageOf(error)}; ` +
        `fix the cause, then run ${this.retry} again; if this change fixes the other nodes, set \`rollout.requireReady: false\``,
    );
  }

  private get retry(): string {
    return `\`${this.options.retry ?? "up"}\``;
  }

  private node(name: string): GateNode {
    const node = this.options.cluster.nodes.find((candidate) => candidate.name === name);
    if (!node) throw new Error(`${name} is not a node of cluster ${this.options.cluster.name}`);
    return node;
  }
}

async function stateBefore(node: GateNode, { nodes, pods }: Verdict, { talosctl }: Tools): Promise<Before> {
  return {
    bootedAt: (await talosctl.machineStatus(node)).bootedAt,
    bootId: nodes?.find(({ name }) => name === node.name)?.bootId,
    containers: pods?.map(({ container }) => container),
  };
}
