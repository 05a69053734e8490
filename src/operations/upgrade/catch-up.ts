/**
 * Upgrades nodes that have fallen behind their cluster, such as a VM that was rolled back to a snapshot. Pulumi sees no
 * change in them. A rollback can be deliberate, so the user must request the upgrade, and without a request such nodes
 * are only reported. A machine that has just joined with the Talos that was on its disk needs no request, and can also
 * be downgraded. A node's "system" is its Talos image and its Kubernetes version.
 */

import { RunError } from "@pulumi/pulumi";
import { cli, orrery, stackFileCommand } from "../../config/command-name.ts";
import { compareVersions } from "../../config/compatibility.ts";
import { hasArguments } from "../../config/hint-context.ts";
import { messageOf } from "../../model/message.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import { catchUpMark, type KubernetesNode } from "../clients/kubernetes-nodes.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import { readEtcdHealth } from "../health/health.ts";
import { type ExpectedSystem, installerDifference, systemDifference } from "../observed/running-differences.ts";
import { observeRunning, type RunningSystem } from "../observed/running-system.ts";
import { applyThroughGate } from "./apply-through-gate.ts";
import { canBeReused, reusedDifference } from "./reinstall.ts";
import { isOneUpgrade } from "./upgrade-order.ts";

export interface PlannedSystems {
  /** By node name. `isDeployed` means that the state has the same system, so that no resource starts an upgrade. */
  nodes: ReadonlyMap<string, ExpectedSystem & { isDeployed: boolean }>;
  /**
   * Whether the run has `--refresh`, so that all nodes are queried and upgraded. Otherwise, nodes whose kubelet reports
   * other versions are only reported.
   */
  isRefreshed: boolean;
  /** Why no node can be upgraded now. @default they can */
  obstacle?: string;
  /**
   * Whether the run only records, removes or installs nodes, so that the upgrade's resource does nothing.
   * @default false
   */
  startsNoUpgrade?: boolean;
}

interface CatchUpOptions extends OperationOptions {
  /** @default no node is checked */
  systems?: PlannedSystems;
  stack: string;
  /** Upgrades only these nodes. */
  upgrade: (nodes: GateNode[], options: { skipsKubernetes: boolean; reused: string[] }) => Promise<void>;
  report: (message: string) => void;
  /** Returns whether a preview already lists a node in the upgrade of its cluster, or as a new machine. */
  isCovered: (node: string) => boolean;
  /** Returns whether no `up` has succeeded since a node got its first configuration. @default false */
  isUnfinished?: (node: GateNode) => boolean;
}

const keptUntilUpgrade = "to keep that after the next upgrade, set it in the stack files";
const interrupted = {
  text: `has not finished its upgrade, or you have annotated it with ${catchUpMark}`,
  isBehind: true,
};

export class CatchUp extends Operation<CatchUpOptions> {
  /**
   * Whether {@link find} has seen an older Kubernetes on all control planes, so that the objects in etcd are old too.
   * Only then does `upgrade-k8s` run, because it overwrites what other tools have changed in the objects of the
   * bootstrap manifests.
   */
  private upgradesKubernetes = false;
  /** Nodes that {@link find} has seen with the system that was on their disks. */
  private readonly reused: string[] = [];
  /** After {@link find}: why new nodes do not get their planned system, or cannot be checked. */
  readonly unfinished: string[] = [];

  /**
   * Reports the nodes that run another system, and returns those that {@link run} can upgrade.
   * @param earlier nodes that this run has already read from Kubernetes
   */
  async find(earlier: readonly KubernetesNode[]): Promise<GateNode[]> {
    const { cluster, systems, isCovered, log } = this.options;
    const { seen, joined } = await this.findJoined(earlier);
    const suspects = cluster.nodes.filter(
      (node) => !isCovered(node.name) && (joined.includes(node) || this.isSuspect(node, seen)),
    );
    if (suspects.length === 0) return [];
    const tools = await this.live.connect();
    const { talosctl } = tools;
    const [answers, etcd] = await Promise.all([observeRunning(suspects, talosctl), readEtcdHealth(suspects, talosctl)]);
    const kept = new Map<GateNode, string>();
    for (const node of suspects.filter((each) => joined.includes(each))) {
      const answer = answers.get(node.name);
      const text = answer?.isKnown && (await reusedDifference(node, answer.value, tools));
      if (text) kept.set(node, text);
    }
    const found = suspects.flatMap((node) => {
      const [answer, expected] = [answers.get(node.name), systems?.nodes.get(node.name)];
      if (answer?.isKnown === false) {
        const meaning = this.isRequested(node, seen) ? { effects: ["unknown" as const], nodes: [node.name] } : {};
        log(`cannot check which system ${node.name} runs: ${answer.reason}`, meaning);
        if (joined.includes(node) && seen.some(({ name, ready }) => ready && name === node.name))
          this.unfinished.push(`cannot check which system ${node.name} runs: ${answer.reason}`);
      }
      if (!answer?.isKnown || !expected) return [];
      const isMarked = seen.some(({ name, isCatchingUp }) => isCatchingUp && name === node.name);
      const text = kept.get(node);
      if (text === undefined && !isMarked && !this.isSuspect(node, seen)) return [];
      const difference =
        text === undefined
          ? (systemDifference(answer.value, expected) ??
            (isMarked ? interrupted : installerDifference(answer.value, expected)))
          : { text, isBehind: true };
      if (!difference) return [];
      const lacksEtcd = etcd.some((each) => each.node === node && !each.healthy);
      const problem = difference.isBehind
        ? this.problemOf(node, answer.value, expected, { lacksEtcd, isReused: kept.has(node) }, seen)
        : keptUntilUpgrade;
      return [
        { node, text: difference.text, problem, skew: compareVersions(answer.value.kubernetes, expected.kubernetes) },
      ];
    });
    // A node that cannot be upgraded can hold back the Kubernetes upgrade of the others: `upgrade-k8s` changes all
    // nodes, and a kubelet must not be newer than an API server.
    const other = found.find(({ node, problem, skew }) => problem && (node.role === "worker" ? skew > 0 : skew !== 0));
    const behind = found.flatMap(({ node, text, problem, skew }) => {
      const reason = problem ?? (other && skew !== 0 ? `it waits for ${other.node.name}` : undefined);
      const effect = reason
        ? `; \`up\` leaves it unchanged: ${reason}`
        : ": `up` upgrades it and applies its configuration again, which can reboot it";
      log(`${node.name} ${text}${effect}`, { effects: reason ? [] : ["drain", "reboot"], nodes: [node.name] });
      if (kept.has(node) && reason) this.unfinished.push(`${node.name} ${text}: ${reason}`);
      else if (kept.has(node)) this.reused.push(node.name);
      return reason ? [] : [node];
    });
    const older = found.flatMap(({ node, skew }) => (skew !== 0 && behind.includes(node) ? node : []));
    this.upgradesKubernetes = controlPlanesOf(cluster.nodes).every((node) => older.includes(node));
    if (this.upgradesKubernetes) {
      log("the upgrade of Kubernetes applies the bootstrap manifests again: docs/upgrade.md#bootstrap-manifests");
    }
    return [...controlPlanesOf(behind), ...behind.filter(({ role }) => role === "worker")];
  }

  /** Upgrades the nodes from {@link find}, and then applies their configurations again. */
  async run(nodes: GateNode[]): Promise<void> {
    const { lock, upgrade, machineConfiguration, report } = this.options;
    try {
      await lock.hold();
      // Annotate the nodes until they are done, so that the next run continues after an interruption. After the
      // upgrade, a kubelet's version no longer shows that its node has an old configuration.
      await this.mark(nodes, true);
      await upgrade(nodes, { skipsKubernetes: !this.upgradesKubernetes, reused: this.reused });
      const reason = "applying its configuration again";
      const pending = await Promise.all(
        nodes.map(async (node) => ({ node, reason, configuration: await machineConfiguration(node.name) })),
      );
      await applyThroughGate(pending, { ...this.options, log: report }, await this.live.connect());
      await this.mark(nodes, false);
    } catch (error) {
      throw new RunError(messageOf(error));
    }
  }

  /** Throws a `RunError` if a new node doesn't run its planned system, so that the next run checks it again. */
  requireFinished(): void {
    if (this.unfinished.length > 0)
      throw new RunError(`not all new nodes run their planned system: ${this.unfinished.join("; ")}`);
  }

  /**
   * Returns the new nodes that may have booted an old Talos from their disks (`joined`). Reads the nodes from
   * Kubernetes again (`seen`) if such a node may have joined since `earlier` was read.
   */
  private async findJoined(
    earlier: readonly KubernetesNode[],
  ): Promise<{ seen: readonly KubernetesNode[]; joined: GateNode[] }> {
    const { cluster, isUnfinished } = this.options;
    const isNew = (node: GateNode) => canBeReused(node) && (node.keepsOtherSystem || isUnfinished?.(node));
    // An empty `earlier` means that Kubernetes has not answered. It is then only asked again for a machine known as
    // reused.
    const asksAgain = cluster.nodes.some((node) => node.keepsOtherSystem || (earlier.length > 0 && isNew(node)));
    const seen = asksAgain ? await this.live.kubernetes.nodes() : earlier;
    const listed = cluster.nodes.filter(({ name }) => seen.some((each) => each.name === name));
    for (const node of listed) {
      if (seen.some(({ name, isReused }) => isReused && name === node.name)) node.keepsOtherSystem = true;
    }
    return { seen, joined: listed.filter(isNew) };
  }

  private async mark(nodes: GateNode[], isUnfinished: boolean): Promise<void> {
    for (const { name } of nodes)
      await this.live.kubernetes.markCatchUp(name, isUnfinished, this.reused.includes(name));
  }

  private isSuspect({ name }: GateNode, seen: readonly KubernetesNode[]): boolean {
    const { nodes, isRefreshed, obstacle } = this.options.systems ?? {};
    const expected = nodes?.get(name);
    const { versions, ready, isCatchingUp } = seen.find((each) => each.name === name) ?? {};
    // During a maintenance, skip nodes that are not ready, because they are off on purpose.
    if (!expected?.isDeployed || !versions || (obstacle && !ready)) return false;
    return (
      isRefreshed || isCatchingUp || versions.talos !== expected.talos || versions.kubernetes !== expected.kubernetes
    );
  }

  /**
   * Returns whether a node's upgrade counts as requested: by `--refresh`, by an annotation, by an interrupted upgrade,
   * or because the node returns from `offline`.
   */
  private isRequested({ name }: GateNode, seen: readonly KubernetesNode[]): boolean {
    const { isCatchingUp, beforeOffline, pending } = seen.find((each) => each.name === name) ?? {};
    return Boolean(this.options.systems?.isRefreshed || isCatchingUp || beforeOffline || pending?.system);
  }

  /** Returns why a node that is behind is not upgraded. */
  private problemOf(
    node: GateNode,
    running: RunningSystem,
    expected: ExpectedSystem,
    { lacksEtcd, isReused }: { lacksEtcd: boolean; isReused: boolean },
    seen: readonly KubernetesNode[],
  ): string | undefined {
    const { systems, stack } = this.options;
    const replace = `run ${stackFileCommand(`replace ${stack} ${node.name}`)}`;
    // A VM rollback also rewinds the etcd member's Raft log, and no upgrade repairs that.
    if (lacksEtcd) return `its etcd is not healthy; if it stays so, ${replace}`;
    const wasOffline = seen.some(({ name, beforeOffline }) => beforeOffline && name === node.name);
    if (!isOneUpgrade(running, expected, wasOffline && node.role === "worker"))
      return `one upgrade cannot get there; upgrade it with talosctl, one minor version at a time, or ${replace}`;
    if (systems?.obstacle || isReused || this.isRequested(node, seen)) return systems?.obstacle;
    // Pulumi does not tell a program about a refresh. So if the user's own program defines the `Cluster` with
    // arguments, the hint asks for an annotation instead of `--refresh`.
    const steps = hasArguments(stack)
      ? `\`${cli("kubectl", stack)} annotate node ${node.name} ${catchUpMark}=true\`, then \`${orrery(`up ${stack}`)}\``
      : `\`${orrery(`up ${stack} --refresh`)}\``;
    return `to upgrade and reboot it before the next upgrade of the cluster, run ${steps}`;
  }
}
