/**
 * Workers that keep running during a restore. Talos restores etcd with the revision of the snapshot, and the clients on
 * these workers watch for changes after a later one. The node is Ready, but it starts no new pod and keeps deleted ones,
 * and the controllers in its pods miss changes in the same way.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/system/services/etcd.go
 * (`recoverFromSnapshot` sets no `RevisionBump`).
 */

import { messageOf } from "../../../../model/message.ts";
import { observe } from "../../../../model/observation.ts";
import type { Tools } from "../../../../operations/clients/live-cluster.ts";
import { type NodeAddress, problemOf, type Talosctl } from "../../../../operations/clients/talosctl.ts";
import { rebootNode } from "../../../../operations/gate/reboot-node.ts";
import { requireWithin } from "../../../../util/wait.ts";

export interface RunningWorker extends NodeAddress {
  /** Its boot before the restore; absent if it did not answer. */
  bootedAt?: string;
  hasPods: boolean;
}

interface RestartOptions {
  /** Number of workers that reboot together. @default 1 */
  workersAtOnce?: number;
  healthTimeoutSeconds: number;
  log: (message: string) => void;
}

export function readWorkers(workers: NodeAddress[], talosctl: Talosctl): Promise<RunningWorker[]> {
  const read = async (node: NodeAddress): Promise<RunningWorker> => {
    const bootedAt = await bootOf(node, talosctl);
    const listed = await observe(() => talosctl.call(node, ["containers", "--kubernetes"], { timeoutSeconds: 10 }));
    const hasPods = !listed.isKnown || listed.value.stdout.includes("CONTAINER_RUNNING");
    return { name: node.name, address: node.address, bootedAt, hasPods };
  };
  return Promise.all(workers.map(read));
}

/**
 * Restarts all kubelets, so that pods can start, then reboots the workers with older pods. It does not drain them,
 * because disruption budgets cannot be met yet. Skips workers that have booted since {@link readWorkers}.
 */
export async function restartWorkers(workers: RunningWorker[], tools: Tools, options: RestartOptions): Promise<void> {
  const { talosctl } = tools;
  const { workersAtOnce = 1, healthTimeoutSeconds, log } = options;
  const boots = await Promise.all(workers.map((node) => bootOf(node, talosctl)));
  const stale: RunningWorker[] = [];
  for (const [index, node] of workers.entries()) {
    const hasAnswered = node.bootedAt !== undefined && boots[index] !== undefined;
    const other = hasAnswered ? await tools.talosctl.requireOwnMachine(node).catch(problemOf) : undefined;
    if (!hasAnswered || other) {
      log(
        `${node.name} has not answered${other ? ` (${other})` : ""}; if it has been running since before the restore, reboot it`,
      );
    } else if (node.bootedAt === boots[index]) {
      await talosctl.call(node, ["service", "kubelet", "restart"]).catch((error: unknown) => log(messageOf(error)));
      if (node.hasPods) stale.push(node);
    }
  }
  const reboot = async (node: RunningWorker) => {
    log(`rebooting ${node.name}, because its pods have the state from before the restore`);
    await rebootNode(node, tools, { skipsGate: "etcd-was-restored", healthTimeoutSeconds });
    await requireWithin(healthTimeoutSeconds, async () => {
      const { stage } = await talosctl.machineStatus(node);
      return stage === "running" ? [] : [`${node.name} has not finished its reboot`];
    });
  };
  for (let first = 0; first < stale.length; first += workersAtOnce) {
    await Promise.all(stale.slice(first, first + workersAtOnce).map(reboot));
  }
}

async function bootOf(node: NodeAddress, talosctl: Talosctl): Promise<string | undefined> {
  const status = await observe(() => talosctl.machineStatus(node));
  return status.isKnown ? status.value.bootedAt : undefined;
}
