import { waitUntil } from "../../util/wait.ts";
import type { KubernetesNode, KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { during, reporting } from "../clients/progress.ts";
import { Lock } from "../guards/lock.ts";
import { waitsForNetwork } from "../health/health.ts";
import { cordonFor } from "./drain.ts";
import { type DrainOptions, evictPods } from "./evict-pods.ts";

/**
 * Drains nodes that change at the same time. Disruption budgets might not allow all of these drains at once, so a
 * failed drain is retried once the other nodes are back.
 */
export class WaveDrain {
  private readonly options: DrainOptions & Pick<OperationOptions, "healthTimeoutSeconds" | "progress">;
  private readonly changing: ReadonlyMap<string, unknown>;
  /** Nodes that could not be drained together with others continue one at a time. */
  private readonly blocked = new Lock();

  /** @param changing live map of the nodes that are currently changing, by name */
  constructor(options: WaveDrain["options"], changing: ReadonlyMap<string, unknown>) {
    this.options = options;
    this.changing = changing;
  }

  /** Returns whether this function has cordoned the node, and not a user before. */
  async drain(node: KubernetesNode, kubectl: KubernetesNodes): Promise<boolean> {
    const { healthTimeoutSeconds, log, progress } = this.options;
    const { name } = node;
    const drain = () =>
      cordonFor(node, kubectl, this.options, async () => {
        if (node.ready || waitsForNetwork(node)) {
          await during(`draining ${name}`, progress, () => evictPods(name, kubectl, this.options));
        } else log(`${name} is not ready, so Kubernetes must move its pods`);
      });
    const hadOthers = this.changing.size > 1;
    try {
      return await drain();
    } catch (error) {
      if (!hadOthers && this.changing.size <= 1) throw error;
      const done = await this.blocked.acquire();
      try {
        const othersAway = reporting(`waiting to drain ${name} again`, progress, () => this.othersAway(name, kubectl));
        if ((await waitUntil(othersAway, healthTimeoutSeconds)).length > 0) throw error;
        return await drain();
      } finally {
        done();
      }
    }
  }

  /** Returns other nodes that are changing and cannot run pods now. */
  private async othersAway(name: string, kubectl: KubernetesNodes): Promise<string[]> {
    const others = (await kubectl.nodes()).filter((node) => node.name !== name && this.changing.has(node.name));
    return others.filter(({ ready, cordonedByRun }) => !ready || cordonedByRun).map((node) => `${node.name} is away`);
  }
}
