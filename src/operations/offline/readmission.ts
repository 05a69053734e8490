/**
 * Uncordons nodes that the stack file no longer marks as `offline`. Before that, the rollout upgrades and configures
 * them like all others, and leaves the cordon in place. The annotation `orrery/offline` is removed from the Kubernetes
 * node last, so the next run continues after an interruption.
 */
import { RunError } from "@pulumi/pulumi";
import { messageOf } from "../../model/message.ts";
import { changedPathsOf } from "../../talos/config/configuration-diff.ts";
import { requireWithin } from "../../util/wait.ts";
import { nodeOf } from "../clients/cluster-description.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { KubernetesNode } from "../clients/kubernetes-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import { nodeReasons } from "../health/node-health.ts";
import { waitingFor } from "../health/wait-causes.ts";
import { systemDifference } from "../observed/running-differences.ts";
import { readRunning } from "../observed/running-system.ts";
import { applyThroughGate } from "../upgrade/apply-through-gate.ts";
import type { PlannedSystems } from "../upgrade/catch-up.ts";

export class Readmission extends Operation<OperationOptions & { systems?: PlannedSystems }> {
  find(seen: readonly KubernetesNode[]): KubernetesNode[] {
    const { nodes } = this.options.cluster;
    return seen.filter(({ name, beforeOffline }) => beforeOffline && nodes.some((node) => node.name === name));
  }

  /** Waits until a node is healthy, and ends its offline state. @throws RunError if it is outdated or unhealthy */
  async run(seen: KubernetesNode): Promise<void> {
    const { cluster, lock, healthTimeoutSeconds, progress } = this.options;
    const node = nodeOf(cluster, seen.name);
    try {
      await lock.hold();
      const tools = await this.live.connect();
      await this.complete(node, tools);
      // Fail immediately if no control plane node issues a kubeconfig, instead of waiting for this node.
      await tools.kubeconfig();
      const health = () => nodeReasons(node, tools.talosctl, tools.kubernetes);
      await requireWithin(healthTimeoutSeconds, waitingFor(node, tools.talosctl, progress, health));
      await tools.kubernetes.unmarkOffline(seen);
    } catch (error) {
      throw new RunError(
        `${node.name} stays cordoned: ${messageOf(error)}; fix the cause or set its \`offline: true\` again, then run \`up\``,
      );
    }
  }

  /**
   * Checks a returning node's system, and applies its configuration if it differs. A repaired machine may have an older
   * disk than the state describes, and `up --target` can skip the node.
   */
  private async complete(node: GateNode, tools: Tools): Promise<void> {
    const running = await readRunning(node, tools.talosctl);
    const expected = this.options.systems?.nodes.get(node.name);
    const difference = expected && systemDifference(running, expected);
    if (difference?.isBehind) throw new Error(`it ${difference.text}`);
    const configuration = await this.options.machineConfiguration(node.name);
    if (changedPathsOf(running.configuration(), configuration).length === 0) return;
    await applyThroughGate([{ node, configuration, reason: "applying its configuration again" }], this.options, tools);
  }
}
