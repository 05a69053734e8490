/**
 * Gate for all changes to running nodes, including upgrades. The program changes one node after another, and the gate
 * decides whether the next change can start. If the state of the cluster is unknown, it rejects the change.
 */

import { messageOf } from "../../facts/message.ts";
import { requireWithin, waitUntil } from "../../machines/wait.ts";
import { Operation, type OperationOptions, type Tools } from "../clients/cluster-tools.ts";
import type { KubernetesNode, KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import type { MachineStatus } from "../clients/talosctl.ts";
import { configurationProblem, linkProblem } from "../configuration/configuration-problem.ts";
import { cordonFor } from "../nodes/drain.ts";
import { sameVersions, versionsIn } from "../upgrade/node-versions.ts";
import {
  controlPlanesOf,
  type EtcdHealth,
  type GateNode,
  nodeReasons,
  quorumReasons,
  readEtcdHealth,
  readinessReasons,
  waitsForNetwork,
} from "./health.ts";
import { Lock } from "./lock.ts";

export interface GateOptions extends OperationOptions {
  /** Restores absent nodes first, because the cluster may not tolerate another one. */
  rejoin: (change: "machines" | "configurations") => Promise<void>;
  /** Upgrades the cluster to the versions of its new configurations, once in a run. */
  upgrade: () => Promise<void>;
  /** True if the last successful `up` had another Kubernetes version. @default false */
  isUpgrade?: boolean;
}

/** State of a node between the two hooks. */
interface Passage {
  before?: MachineStatus;
  reboot: boolean;
  cordoned: boolean;
  /** Change of the node, for messages. @default "applied its new configuration" */
  change?: string;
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
  /** Nodes that could not be drained together with others continue one at a time. */
  private readonly blocked = new Lock();

  /** Runs before a node gets a changed configuration. @throws Error if the cluster does not tolerate its absence */
  async before(name: string): Promise<void> {
    const node = this.node(name);
    if (node.maintenanceAddress) {
      throw new Error(
        `${name} was not changed: it is installed and now has the address ${node.address}; ` +
          "remove its `maintenanceAddress` from the stack file, then run `up` again",
      );
    }
    await this.tools.use(async (tools) => {
      const { talosctl, write } = tools;
      const etcd = await readEtcdHealth(this.options.cluster.nodes, talosctl);
      if (!etcd.some(({ healthy }) => healthy) && (await this.tools.notBootstrapped(talosctl))) return;
      await this.options.rejoin("configurations");
      const configuration = await this.options.machineConfiguration(name);
      const running = await talosctl.machineConfiguration(node).catch((error: unknown) => {
        throw this.refusal(name, error);
      });
      const problem = await configurationProblem(node, running, configuration, this.options.cluster.nodes, talosctl);
      if (problem) throw new Error(`${name} was not changed: ${problem}`);
      // A configuration with another Kubernetes version would only upgrade this node. After an interrupted upgrade, all
      // nodes can have the new one, but not the manifests.
      const isUpgrade = this.options.isUpgrade || !sameVersions(versionsIn(running), versionsIn(configuration));
      if (isUpgrade) await this.options.upgrade();
      await this.enter(node, tools, { reboot: false, cordoned: false }, isUpgrade ? undefined : etcd, async () => {
        const file = await write(`${name}.yaml`, configuration);
        return (await talosctl.dryRun(node, file)).reboot;
      });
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
    await this.options.rejoin("configurations");
    await this.options.upgrade();
  }

  /**
   * Drains a node, runs work that reboots it, and waits until it is healthy again.
   * @param change description of the work for messages: "was upgraded"
   */
  async restart(name: string, change: string, work: (tools: Tools) => Promise<void>): Promise<void> {
    const node = this.node(name);
    await this.tools.use(async (tools) => {
      await this.enter(node, tools, { reboot: true, cordoned: false, change });
      try {
        await work(tools);
      } catch (error) {
        // The node may have rebooted or not. In both cases, it is uncordoned once it is healthy.
        const left = await this.after(name, false).then(() => "", messageOf);
        throw left ? new Error(`${messageOf(error)}; ${left}`) : error;
      }
    });
    await this.after(name);
  }

  /** Waits until the cluster tolerates the absence of a node, and drains the node if it will reboot. */
  private async enter(
    node: GateNode,
    tools: Tools,
    passage: Passage,
    asked?: EtcdHealth[],
    reboots = async () => true,
  ): Promise<void> {
    this.passing.set(node.name, passage);
    try {
      const seen = await this.waitForOthers(node, asked, tools);
      passage.reboot = await reboots();
      if (!passage.reboot) return;
      passage.before = await tools.talosctl.machineStatus(node);
      passage.cordoned = await this.empty(node.name, tools, seen);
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
        await this.options.rejoin("machines");
        const passage: Passage = { reboot: false, cordoned: false, change: "has a changed VM", done };
        this.passing.set(name, passage);
        const etcd = await readEtcdHealth(this.options.cluster.nodes, tools.talosctl);
        const seen = await this.waitForOthers(node, etcd, tools);
        if (isDrained) passage.cordoned = await this.empty(name, tools, seen);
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
      async () => {
        const etcd = await readEtcdHealth(this.options.cluster.nodes, talosctl);
        if (etcd.some(({ healthy }) => healthy)) return [];
        empty = await this.tools.notBootstrapped(talosctl);
        return empty ? [] : ["no control plane has a healthy etcd member"];
      },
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
        const missing = await waitUntil(() => this.settle(node, passage, tools), this.options.healthTimeoutSeconds);
        if (missing.length > 0) throw this.notHealthy(node, passage, missing);
      });
    } finally {
      this.passing.delete(name);
      passage.done?.();
    }
  }

  /** Returns what a node still lacks, and uncordons it if that is nothing. */
  private async settle(node: GateNode, passage: Passage, { talosctl, kubectl }: Tools): Promise<string[]> {
    try {
      const api = await kubectl();
      const missing = await nodeReasons(node, passage.before, passage.reboot, talosctl, api);
      if (missing.length > 0) return missing;
      if (passage.cordoned) await api.uncordon(node.name);
      this.unhealthy.delete(node.name);
      return [];
    } catch (error) {
      return [messageOf(error)];
    }
  }

  /**
   * Waits until the cluster tolerates the absence of a node. Returns the nodes in Kubernetes, if they were read.
   * @param asked recent state of etcd. @default read from the nodes
   */
  private async waitForOthers(
    node: GateNode,
    asked: EtcdHealth[] | undefined,
    tools: Tools,
  ): Promise<KubernetesNode[] | undefined> {
    const { requireReady } = this.options;
    // A node that has not recovered from its own change by now will not do so during another timeout.
    const healthTimeoutSeconds = this.unhealthy.size > 0 ? 0 : this.options.healthTimeoutSeconds;
    const { nodes } = this.options.cluster;
    let known = asked;
    let seen: KubernetesNode[] | undefined;
    await requireWithin(healthTimeoutSeconds, async () => {
      const etcd = known ?? (await readEtcdHealth(nodes, tools.talosctl));
      known = undefined;
      // The change can repair the only control plane. Until then, no pod can move.
      if (!requireReady && etcd.every(({ node: { name }, healthy }) => name === node.name && !healthy)) {
        seen = [];
        return [];
      }
      const quorum = await quorumReasons(etcd, node, tools.talosctl);
      if (!requireReady) return quorum;
      const api = await tools.kubectl();
      seen = await api.nodes();
      const others = readinessReasons(nodes, seen, new Set(this.passing.keys()));
      const apiServers = node.role === "controlplane" ? await this.apiServerReasons(seen, api) : [];
      return [...quorum, ...others, ...apiServers, ...(await this.unhealthyReasons(tools))];
    });
    return seen;
  }

  /**
   * An earlier run can have changed a control plane whose API server does not start since then. Its node stays ready, and
   * the same change would stop the next API server.
   */
  private async apiServerReasons(seen: KubernetesNode[], api: KubernetesNodes): Promise<string[]> {
    const others = controlPlanesOf(this.options.cluster.nodes).filter(
      ({ name }) => !this.passing.has(name) && !this.unhealthy.has(name) && seen.some((node) => node.name === name),
    );
    const ready = await Promise.all(others.map(({ name }) => api.isApiServerReady(name, {})));
    return others.flatMap(({ name }, index) => (ready[index] ? [] : [`the API server on ${name} is not ready`]));
  }

  /** A node that was unhealthy after a change can have recovered. */
  private async unhealthyReasons(tools: Tools): Promise<string[]> {
    const waiting = [...this.unhealthy].filter(([name]) => !this.passing.has(name));
    const reasons = waiting.map(([name, passage]) => this.settle(this.node(name), passage, tools));
    return (await Promise.all(reasons)).flat();
  }

  /**
   * Drains a node. Returns whether the gate has cordoned it. Disruption budgets can allow fewer absent nodes than the
   * rollout: a node that cannot be drained together with others is drained again when they are back.
   */
  private async empty(name: string, tools: Tools, nodes?: KubernetesNode[]): Promise<boolean> {
    const seen = (nodes ?? (await (await tools.kubectl()).nodes())).find((node) => node.name === name);
    if (!seen) return false;
    const kubectl = await tools.kubectl();
    const drain = () =>
      cordonFor(seen, kubectl, this.options, async () => {
        if (seen.ready || waitsForNetwork(seen)) await kubectl.drain(name, this.options.drainTimeoutSeconds);
        else this.options.log(`${name} is not ready, so Kubernetes must move its pods`);
      });
    const hadOthers = this.passing.size > 1;
    try {
      return await drain();
    } catch (error) {
      if (!hadOthers && this.passing.size <= 1) throw error;
      const done = await this.blocked.acquire();
      try {
        const missing = await waitUntil(() => this.othersAway(name, kubectl), this.options.healthTimeoutSeconds);
        if (missing.length > 0) throw error;
        return await drain();
      } finally {
        done();
      }
    }
  }

  /** Returns other nodes that are changing and cannot run pods now. */
  private async othersAway(name: string, kubectl: KubernetesNodes): Promise<string[]> {
    const others = (await kubectl.nodes()).filter((node) => node.name !== name && this.passing.has(node.name));
    return others.filter(({ ready, cordonedByRun }) => !ready || cordonedByRun).map((node) => node.name);
  }

  private notHealthy(
    { name, address }: GateNode,
    { cordoned, change = "applied its new configuration" }: Passage,
    missing: string[],
  ): Error {
    const seconds = this.options.healthTimeoutSeconds;
    return new Error(
      `${name} ${change} but is not healthy after ${seconds} seconds: ${missing.join("; ")}; ` +
        `check \`talosctl -n ${address} dmesg\` and \`talosctl -n ${address} services\`, then run \`up\` again` +
        `${cordoned ? ` and \`kubectl uncordon ${name}\`` : ""}`,
    );
  }

  private refusal(name: string, error: unknown): Error {
    return new Error(
      `${name} was not changed, because cluster ${this.options.cluster.name} cannot lose it now: ${messageOf(error)}; ` +
        "fix the cause, then run `up` again; if this change fixes the other nodes, set `rollout.requireReady: false`",
    );
  }

  private node(name: string): GateNode {
    const node = this.options.cluster.nodes.find((candidate) => candidate.name === name);
    if (!node) throw new Error(`${name} is not a node of cluster ${this.options.cluster.name}`);
    return node;
  }
}
