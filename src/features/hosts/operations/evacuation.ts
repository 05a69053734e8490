/** Takes the nodes of one cluster off a host: it migrates their VMs, or drains the nodes and shuts them down. */

import { orrery } from "../../../config/command-name.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { offlineMembers } from "../../../operations/clients/cluster-description.ts";
import { controlPlanesOf } from "../../../operations/clients/cluster-nodes.ts";
import { alarmTypes } from "../../../operations/clients/etcd-status.ts";
import { readAlarm } from "../../../operations/etcd/alarms.ts";
import { isOverridden, lastingBudgets, splitByProtection } from "../../../operations/gate/blocking-budgets.ts";
import { describePowerLoss, stopVm } from "../../../operations/gate/stop-node.ts";
import { WaveDrain } from "../../../operations/gate/wave-drain.ts";
import { readEtcdHealth, waitsForNetwork } from "../../../operations/health/health.ts";
import { canUse, zoneLabel } from "../../../operations/observed/storage/volume-affinity.ts";
import { readVolumeCopies } from "../../../operations/observed/storage/volume-copies.ts";
import type { StorageNode } from "../../../operations/observed/storage/volume-types.ts";
import { shutdownSeconds } from "../../../proxmox/vms/vm-control.ts";
import type { IdentifiedVms } from "../../../proxmox/vms/vm-ownership.ts";
import { pendingUuidProblem } from "../../../proxmox/vms/vm-uuid.ts";
import { type HostedCluster, type HostedNode, HostOperation, nodesOf, placedNodes } from "./hosted-cluster.ts";
import type { Destination, MigrationTargets } from "./migration-target.ts";

/** Step for one node. Without a target, it is drained and shut down. */
export type Step = Destination & {
  cluster: string;
  node: string;
  vmId: number;
  /** Disruption budgets that its drain would wait for. @default none */
  budgets?: string[];
  /** Those of them whose pods it then deletes. @default none */
  overridden?: string[];
  /** The data that these budgets protect, with the next steps. @default none */
  protections?: string[];
  /** PVCs whose volumes only the nodes of the host can use. @default none */
  unavailable?: string[];
};

export interface Control {
  /** Stops before the next node. */
  signal: AbortSignal;
  /** Receives each step when it is done. */
  done: (step: Step) => void;
}

export class Evacuation extends HostOperation {
  private readonly host: string;
  private readonly steps = new Map<HostedNode, Step>();
  /** Nodes of the host that are off. */
  private readonly off: string[] = [];

  constructor(options: HostedCluster, host: string) {
    super(options, "maintain");
    this.host = host;
  }

  /**
   * Decides what happens to each running node of the host, and changes nothing.
   * @param targets undefined if no VM may migrate
   */
  async plan(inventory: IdentifiedVms, targets?: MigrationTargets): Promise<{ steps: Step[]; problems: string[] }> {
    const { cluster, vms } = this.options;
    const placed = placedNodes(this.options, inventory);
    const problems: string[] = [];
    for (const each of placed.filter(({ vm }) => vm.host === this.host)) {
      const { node, vm } = each;
      if (vm.lock) {
        problems.push(`the VM of ${node.name} is locked (${vm.lock}); wait until that task has ended`);
      } else if (await vms.isRunning(vm)) {
        const peers = placed.filter((other) => other.node.role === node.role);
        const avoided = peers.map((other) => this.steps.get(other.node)?.target ?? other.vm.host);
        const destination = (await targets?.choose(each, avoided)) ?? { reason: "migration is disabled" };
        this.steps.set(node, { cluster: cluster.name, node: node.name, vmId: vm.vmId, ...destination });
      } else this.off.push(node.name);
    }
    if (problems.length === 0 && this.steps.size > 0) problems.push(...(await this.objections()));
    if (problems.length === 0) await this.addBudgets();
    if (problems.length === 0) await this.addUnavailable();
    return { steps: [...this.steps.values()], problems };
  }

  /** Carries out the plan. A VM whose migration fails is shut down instead, if the cluster can lose it. */
  async run(control: Control): Promise<void> {
    if (this.steps.size === 0) return;
    await this.lock.use(async () => {
      for (const [node, step] of this.steps) {
        if (step.target === undefined) continue;
        control.signal.throwIfAborted();
        if (await this.migrate(node, step, step.target)) control.done(step);
      }
      await this.shutDown(control);
    });
  }

  /** Workers first, so that the Kubernetes API is complete for as long as possible. */
  private get stopping(): HostedNode[] {
    return [...this.steps].flatMap(([node, { target }]) => (target ? [] : [node])).reverse();
  }

  private get away(): string[] {
    return [...this.off, ...this.stopping.map(({ name }) => name)];
  }

  /** The budgets only inform the user, so a failed request does not stop the plan. */
  private async addBudgets(): Promise<void> {
    for (const [{ name }, step] of this.steps) {
      if (step.target !== undefined) continue;
      const seen = await observe(() => lastingBudgets(this.live.kubectl, name));
      if (!seen.isKnown) this.options.log(`warning: cannot check the disruption budgets on ${name}: ${seen.reason}`);
      const found = seen.isKnown ? seen.value : [];
      const { protections } = splitByProtection(found);
      const budgets = found.map((budget) => budget.name);
      const overridden = budgets.filter((budget) => isOverridden(budget, this.options.overrideBudgets));
      if (budgets.length > 0) step.budgets = budgets;
      if (overridden.length > 0) step.overridden = overridden;
      if (protections.length > 0) step.protections = protections;
    }
  }

  /** This only informs the user too. A migrated node keeps its zone label, but leaves the storage of the host behind. */
  private async addUnavailable(): Promise<void> {
    if (this.steps.size === 0) return;
    const { cluster, log } = this.options;
    const seen = await observe(() => readVolumeCopies(this.live.kubectl));
    if (!seen.isKnown)
      return log(`warning: cannot check which volumes of ${cluster.name} become unavailable: ${seen.reason}`);
    const { restricted = [], nodes = [] } = seen.value;
    const steps = [...this.steps.values()];
    for (const { label, affinity } of restricted) {
      const usable = nodes.filter((node) => node.isReady && canUse(node, affinity));
      const isAway = (node: StorageNode): boolean =>
        this.away.includes(node.name) ||
        (node.zone === this.host && !canUse({ ...node, labels: { ...node.labels, [zoneLabel]: "" } }, affinity));
      const step = steps.find(({ node }) => usable.some(({ name }) => name === node));
      if (step && usable.every(isAway)) step.unavailable = [...(step.unavailable ?? []), label];
    }
  }

  private async objections(): Promise<string[]> {
    const { name, nodes: all } = this.options.cluster;
    const unfinished = all.flatMap((node: HostedNode) => (node.isUnfinished ? node.name : []));
    if (unfinished.length > 0) {
      const ways = `run \`${orrery(`up ${name}`)}\`, or accept an outage with \`${orrery(`shutdown ${name}`)}\``;
      return [`the \`up\` that has created ${unfinished.join(", ")} in cluster ${name} has not finished; ${ways}`];
    }
    try {
      const loss = await this.loss();
      if (loss) return [loss];
      const nodes = [...this.steps.keys()];
      const reasons = await Promise.all(nodes.map((node) => this.reasonsToKeep(node, this.away, false)));
      return [...new Set(reasons.flat())].map((reason) => `cluster ${name} cannot lose a node now: ${reason}`);
    } catch (error) {
      return [`cannot check cluster ${name}: ${messageOf(error)}`];
    }
  }

  /** Returns how the cluster would fail without all nodes that stop. The gate lets a single control plane reboot. */
  private async loss(): Promise<string | undefined> {
    const { stopping, away } = this;
    if (stopping.length === 0) return undefined;
    const { cluster, podsOnControlPlanes, vms } = this.options;
    for (const node of stopping) {
      const vm = await this.vmOf(node);
      const danger = pendingUuidProblem(vm, await vms.settings(vm));
      if (danger) return `${node.name} cannot be shut down: ${danger}`;
    }
    const without = `without ${stopping.map(({ name }) => name).join(", ")}`;
    const hint = `to accept an outage, run \`${orrery(`shutdown ${cluster.name}`)}\` first`;
    const { talosctl, kubernetes } = await this.live.connect();
    if (controlPlanesOf(stopping).length > 0) {
      const etcd = [...(await readEtcdHealth(cluster.nodes, talosctl)), ...offlineMembers(cluster)];
      const alarm = alarmTypes(etcd).length > 0 && (await readAlarm(cluster, talosctl));
      if (alarm) return `cluster ${cluster.name} cannot drain a node: ${alarm.message}`;
      const left = etcd.filter(({ node, healthy }) => healthy && !away.includes(node.name)).length;
      const voters = etcd.filter(({ isLearner }) => !isLearner).length;
      if (2 * left <= voters) {
        return `cluster ${cluster.name} would lose etcd quorum: ${without}, ${left} of ${voters} members would be healthy; ${hint}`;
      }
    }
    const takesPods = ({ role }: HostedNode) => role === "worker" || podsOnControlPlanes;
    if (!stopping.some(takesPods)) return undefined;
    const open = (await kubernetes.nodes()).filter(
      (seen) => (seen.ready || waitsForNetwork(seen)) && !seen.cordoned && !away.includes(seen.name),
    );
    if (nodesOf(this.options).some((node) => takesPods(node) && open.some(({ name }) => name === node.name))) return;
    return `cluster ${cluster.name} would have no node for its pods ${without}; ${hint}`;
  }

  /** Returns false if the VM still runs on the host, and must be shut down instead. */
  private async migrate(node: HostedNode, step: Step, target: string): Promise<boolean> {
    const { vms, log } = this.options;
    await this.admit(node, this.off, this.off.length === 0);
    const vm = await this.vmOf(node);
    if (vm.host !== this.host) return true;
    log(`migrating ${node.name} to ${target}`);
    await vms.markMaintenance(vm, this.host, false);
    try {
      await vms.migrate(vm, target);
    } catch (error) {
      const { host, lock } = await this.vmOf(node);
      if (host !== this.host || lock) throw error;
      const reason = `its migration has failed: ${messageOf(error)}`;
      log(`${node.name} stays on ${host}, because ${reason}`);
      this.steps.set(node, { cluster: step.cluster, node: step.node, vmId: step.vmId, reason });
      await vms.unmarkMaintenance(vm);
      return false;
    }
    await this.waitUntilBack(node);
    return true;
  }

  /** Drains all nodes before the first one stops, so that a disruption budget can still keep all of them. */
  private async shutDown({ signal, done }: Control): Promise<void> {
    const { vms, log } = this.options;
    const { stopping, away } = this;
    const running: HostedNode[] = [];
    try {
      for (const node of stopping) {
        signal.throwIfAborted();
        await this.requireNoLoss();
        await this.admit(node, away, this.off.length + running.length === 0);
        running.push(node);
        await vms.markMaintenance(await this.vmOf(node), this.host, true);
        await this.drain(node);
      }
      for (const node of stopping) {
        signal.throwIfAborted();
        await this.admit(node, away, false);
        await this.requireNoLoss();
        log(`shutting down ${node.name}`);
        // From now on, only `resume` can return the node.
        running.shift();
        const options = { live: this.live, vms, log, timeoutSeconds: shutdownSeconds };
        const stop = await stopVm(node, await this.vmOf(node), options);
        if (stop === "lost power") log(describePowerLoss([node.name], shutdownSeconds));
        done(this.steps.get(node) as Step);
      }
    } catch (error) {
      for (const node of running) {
        const released = await observe(() => this.release(node));
        if (released.isKnown) continue;
        // The VM keeps its maintenance mark, so `resume` finds it.
        log(
          `warning: ${node.name} can still be cordoned: ${released.reason}; run \`${orrery(`resume ${this.host}`)}\``,
        );
      }
      throw error;
    }
  }

  private async requireNoLoss(): Promise<void> {
    const loss = await this.loss();
    if (loss) throw new Error(loss);
  }

  private async drain({ name }: HostedNode): Promise<void> {
    const { kubernetes } = this.live;
    const seen = (await kubernetes.nodes()).find((node) => node.name === name);
    if (seen) await new WaveDrain(this.options, new Map()).drain(seen, kubernetes);
  }

  /** Returns a node that still runs to its cluster. */
  private async release(node: HostedNode): Promise<void> {
    const { kubernetes } = this.live;
    const seen = (await kubernetes.nodes()).find(({ name }) => name === node.name);
    if (seen?.cordonedByRun) await kubernetes.uncordon(node.name);
    await this.options.vms.unmarkMaintenance(await this.vmOf(node));
  }
}
