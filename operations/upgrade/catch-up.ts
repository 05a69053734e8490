/**
 * Upgrades nodes that have fallen behind their cluster, such as a VM that was rolled back to a snapshot. The engine sees
 * no change in them. Nodes that are ahead are only reported.
 */
import { RunError } from "@pulumi/pulumi";
import { orrery } from "../../config/command-name.ts";
import { compareVersions, minorNumber } from "../../config/compatibility.ts";
import { messageOf } from "../../facts/message.ts";
import { Operation, type OperationOptions } from "../clients/cluster-tools.ts";
import type { KubernetesNode } from "../clients/kubernetes-nodes.ts";
import type { GateNode } from "../health/health.ts";
import { observeRunning, type RunningSystem } from "../picture/running.ts";
import { type ExpectedSystem, installerDifference, systemDifference } from "../picture/running-differences.ts";
import { applyThroughGate } from "./apply-through-gate.ts";
import { upgradeOrder } from "./upgrade-order.ts";

export interface PlannedSystems {
  /** By node name. `isDeployed` means that the state has the same system, so that no resource starts an upgrade. */
  nodes: ReadonlyMap<string, ExpectedSystem & { isDeployed: boolean }>;
  /** Whether all nodes are asked, and not only those whose kubelet reports other versions. */
  isRefreshed: boolean;
  /** Why no node can be upgraded now. @default they can */
  obstacle?: string;
}

interface CatchUpOptions extends OperationOptions {
  /** @default no node is checked */
  systems?: PlannedSystems;
  stack: string;
  /** Upgrades only these nodes. */
  upgrade: (nodes: GateNode[]) => Promise<void>;
  report: (message: string) => void;
}

const keptUntilUpgrade = "to keep that after the next upgrade, set it in the stack files";

export class CatchUp extends Operation<CatchUpOptions> {
  /**
   * Reports the nodes that run another system, and returns those that {@link run} can upgrade.
   * @param seen nodes that this run has already read from Kubernetes
   */
  async find(seen: readonly KubernetesNode[]): Promise<GateNode[]> {
    const { cluster, systems, log } = this.options;
    const suspects = cluster.nodes.filter((node) => this.isSuspect(node, seen));
    if (suspects.length === 0) return [];
    const answers = await this.tools.use(({ talosctl }) => observeRunning(suspects, talosctl));
    const found = suspects.flatMap((node) => {
      const [answer, expected] = [answers.get(node.name), systems?.nodes.get(node.name)];
      if (answer?.isKnown === false) log(`cannot check which system ${node.name} runs: ${answer.reason}`);
      if (!answer?.isKnown || !expected) return [];
      const difference = systemDifference(answer.value, expected) ?? installerDifference(answer.value, expected);
      if (!difference) return [];
      const problem = difference.isBehind ? this.problemOf(node, answer.value, expected) : keptUntilUpgrade;
      return [
        { node, text: difference.text, problem, skew: compareVersions(answer.value.kubernetes, expected.kubernetes) },
      ];
    });
    // `upgrade-k8s` changes all nodes, and a kubelet must not be newer than an API server.
    const other = found.find(({ node, problem, skew }) => problem && (node.role === "worker" ? skew > 0 : skew !== 0));
    return found.flatMap(({ node, text, problem, skew }) => {
      const reason = problem ?? (other && skew !== 0 ? `it waits for ${other.node.name}` : undefined);
      const effect = reason
        ? `; \`up\` leaves it unchanged: ${reason}`
        : ": `up` upgrades it and applies its configuration again, which can reboot it";
      log(`${node.name} ${text}${effect}`);
      return reason ? [] : [node];
    });
  }

  async run(nodes: GateNode[]): Promise<void> {
    const { lock, upgrade, machineConfiguration, report } = this.options;
    try {
      await lock?.hold();
      await upgrade(nodes);
      const reason = "applying its configuration again";
      const pending = await Promise.all(
        nodes.map(async (node) => ({ node, reason, configuration: await machineConfiguration(node.name) })),
      );
      await this.tools.use((tools) => applyThroughGate(pending, { ...this.options, log: report }, tools));
    } catch (error) {
      throw new RunError(messageOf(error));
    }
  }

  private isSuspect({ name }: GateNode, seen: readonly KubernetesNode[]): boolean {
    const { nodes, isRefreshed, obstacle } = this.options.systems ?? {};
    const expected = nodes?.get(name);
    const { versions, ready } = seen.find((each) => each.name === name) ?? {};
    // During a maintenance, nodes are off on purpose.
    if (!expected?.isDeployed || !versions || (obstacle && !ready)) return false;
    return isRefreshed || versions.talos !== expected.talos || versions.kubernetes !== expected.kubernetes;
  }

  /** Returns why a node that is behind cannot be upgraded. */
  private problemOf(node: GateNode, running: RunningSystem, expected: ExpectedSystem): string | undefined {
    const { systems, stack } = this.options;
    const skips = (["talos", "kubernetes"] as const).some(
      (part) => minorNumber(expected[part]) - minorNumber(running[part]) > 1,
    );
    if (!skips && upgradeOrder(running, expected)?.[0] === "talos") return systems?.obstacle;
    return `one upgrade cannot get there; upgrade it with talosctl, one minor version at a time, or run \`${orrery(`replace ${stack} ${node.name}`)}\``;
  }
}
