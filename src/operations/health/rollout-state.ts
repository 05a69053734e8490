/** Keeps the state of the gate, which only lets a node change while the cluster can tolerate losing it. */
import { tryUntil, type Unmet, waitClosely } from "../../util/wait.ts";
import { nodeOf } from "../clients/cluster-description.ts";
import { controlPlanesOf, type GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { reporting, unmetBy } from "../clients/progress.ts";
import type { Leaders } from "./leader-election.ts";
import { type Before, nodeReasons } from "./node-health.ts";
import { MissingCopiesError } from "./recovery-storage.ts";
import { type Change, Tolerance, type ToleranceResult } from "./tolerance.ts";
import { ofNodes, waitingFor, withCauses } from "./wait-causes.ts";

export interface GateOptions extends Omit<OperationOptions, "machineConfiguration"> {
  /** Command that tries again after a failure, for messages. @default "up" */
  retry?: string;
}

/** State of a node while it passes the gate. */
export interface NodeUpdate {
  before?: Before;
  reboot: boolean;
  /** Whether the gate reboots the node after its configuration was applied, because Talos does not. @default false */
  owesReboot?: boolean;
  /**
   * Whether an unfinished upgrade has written a new Talos to the node's disk. The node then reboots through its
   * firmware, because kexec would not test that the new Talos can boot. @default false
   */
  hasWrittenSystem?: boolean;
  /** Whether the node has answered after its reboot. @default no wait for the reboot has ended yet */
  hasBooted?: boolean;
  cordoned: boolean;
  /** Whether the user has asked to restart its VM, which needs no answer of the node. @default false */
  cutsPower?: boolean;
  /** Whether it can be neither drained nor expected to shut down. Only set with `cutsPower`. @default false */
  isHung?: boolean;
  /** Whether the change can stop its controller manager or scheduler. @default false */
  changesLeaders?: boolean;
  /** Check that a controller manager and a scheduler work as leaders after the change. @default not checked */
  leaders?: Leaders;
  /** Change of the node, for messages. @default "applied its new configuration" */
  change?: string;
  /** Name of the node in Kubernetes before the change. @default its planned name */
  formerName?: string;
}

export interface Wait extends Pick<Change, "interrupts" | "etcd"> {
  /** Nodes that are about to change together with it. @default only those that are passing the gate */
  wave?: string[];
}

/** Tracks which nodes are changing or still unhealthy, and waits for the cluster before and after each change. */
export class RolloutState {
  readonly inProgress = new Map<string, NodeUpdate>();
  /** Changed nodes that are not known to be healthy. */
  readonly unhealthy = new Map<string, NodeUpdate>();
  /** Broken nodes whose changes can repair them. They do not wait for each other, except to keep etcd quorum. */
  readonly broken = new Set<string>();
  private readonly options: GateOptions;
  private readonly tolerance: Tolerance;

  constructor(options: GateOptions) {
    this.options = options;
    this.tolerance = new Tolerance(options);
  }

  /** Waits until the cluster tolerates the absence of a node, and returns what the last check has read. */
  async waitForOthers(
    node: GateNode,
    tools: Tools,
    { interrupts, wave = [], ...rest }: Wait,
  ): Promise<ToleranceResult> {
    const { cluster, requireReady, healthTimeoutSeconds, progress } = this.options;
    let { etcd } = rest;
    let verdict: ToleranceResult = { reasons: [] };
    let isOfStorage = false;
    const isRepair = this.broken.has(node.name);
    const others = cluster.nodes.filter(({ name }) => name !== node.name);
    const poll = withCauses(ofNodes(others, tools.talosctl, controlPlanesOf(cluster.nodes)), async () => {
      const changing = new Set([...wave, ...this.inProgress.keys(), ...(isRepair ? this.broken : [])]);
      const change = { node, interrupts, etcd, changing, cutsPower: this.inProgress.get(node.name)?.cutsPower };
      etcd = undefined;
      isOfStorage = false;
      await this.options.lock.hold();
      verdict = await this.tolerance.check(change, tools);
      if (verdict.alarm) return [];
      const unhealthy = requireReady ? await this.unhealthyReasons(tools) : [];
      isOfStorage = verdict.isOfStorage ?? false;
      return [...verdict.reasons, ...unhealthy];
    });
    const check = reporting(`waiting to change ${node.name}`, progress, poll);
    // Check only once if an earlier node has failed to recover, because another timeout would not help it.
    const unmet = await tryUntil(check, this.hasFailed() ? 0 : healthTimeoutSeconds);
    if (unmet.length > 0) throw new (isOfStorage ? MissingCopiesError : Error)(unmet.join("; "));
    if (verdict.alarm) throw verdict.alarm;
    return verdict;
  }

  /** Returns whether the other nodes tolerate the absence of a node right now. @throws Error if that is unknown */
  async tolerates(node: GateNode, tools: Tools): Promise<boolean> {
    await this.options.lock.hold();
    // Use a separate check, so that the check before the drain reuses none of these answers. It skips the storage,
    // because Ceph's report takes a minute.
    const tolerance = new Tolerance({ ...this.options, storageChecks: false });
    const { reasons } = await tolerance.check({ node, interrupts: true, changing: new Set([node.name]) }, tools);
    return reasons.length === 0 && this.unhealthy.size === 0;
  }

  /** Waits until a node is healthy, and uncordons it. Returns what it still lacks after the timeout. */
  waitForHealth(node: GateNode, update: NodeUpdate, tools: Tools): Promise<string[]> {
    const settle = waitingFor(node, tools.talosctl, this.options.progress, () => this.settle(node, update, tools));
    return waitClosely(settle, this.options.healthTimeoutSeconds);
  }

  /** Returns what a node still lacks, and uncordons it if that is nothing. */
  private async settle(node: GateNode, update: NodeUpdate, tools: Tools): Promise<Unmet[]> {
    try {
      await tools.kubeconfig();
      const missing = await nodeReasons(node, tools.talosctl, tools.kubernetes, {
        before: update.before,
        mustReboot: update.reboot,
      });
      if (missing.length === 0 && update.leaders) missing.push(...(await update.leaders.reasons(tools)));
      if (missing.length > 0) return missing;
      if (update.cordoned) await tools.kubernetes.uncordon(node.name, { hasRebooted: update.reboot });
      if (update.before) this.tolerance.recovery.restart();
      this.unhealthy.delete(node.name);
      this.broken.delete(node.name);
      return [];
    } catch (error) {
      return [unmetBy(error)];
    }
  }

  private hasFailed(): boolean {
    return [...this.unhealthy.keys()].some((name) => !this.inProgress.has(name));
  }

  /** Checks the nodes again that were unhealthy after their change, and returns what they still lack. */
  private async unhealthyReasons(tools: Tools): Promise<Unmet[]> {
    const waiting = [...this.unhealthy].filter(([name]) => !this.inProgress.has(name));
    const reasons = waiting.map(([name, update]) => this.settle(nodeOf(this.options.cluster, name), update, tools));
    return (await Promise.all(reasons)).flat();
  }
}
