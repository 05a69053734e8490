/**
 * Stops clusters: all workers, then all control planes. No node is drained, because pods have nowhere to go, and a
 * cluster without cordons recovers when its hosts start its VMs. The kubelets still stop their pods in order.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/app/machined/pkg/runtime/v1alpha1/v1alpha1_sequencer.go
 * (`Shutdown`) and v1alpha1_controller.go (the power button skips the drain).
 */
import { messageOf } from "../../facts/message.ts";
import type { Inventory, ListedGuest } from "../../machines/proxmox/vm-inventory.ts";
import { requireWithin } from "../../machines/wait.ts";
import { LockedError } from "../guards/cluster-lock.ts";
import { type HostedCluster, type HostedNode, HostOperation, nodesOf, placedNodes } from "./hosted-cluster.ts";

export interface ShutdownOptions {
  /** Time for each of the two groups of nodes, after which VMs lose their power. */
  timeoutSeconds: number;
  /** Continues although another run is changing nodes. */
  force: boolean;
}

export interface NodeFailure {
  node: string;
  error: string;
}

/**
 * Continues after failures, because the power can be about to fail.
 * @param inventory undefined if Proxmox VE does not answer; Talos then stops the machines
 * @throws LockedError before any node stops
 */
export async function shutDownClusters(
  clusters: readonly HostedCluster[],
  inventory: Inventory | undefined,
  { timeoutSeconds, force }: ShutdownOptions,
): Promise<NodeFailure[]> {
  const all = clusters.map((cluster) => new Shutdown(cluster, inventory, timeoutSeconds));
  const failures: NodeFailure[][] = [];
  try {
    const locks = await Promise.allSettled(all.map((each) => each.acquire(force)));
    for (const lock of locks) if (lock.status === "rejected") throw lock.reason;
    await Promise.all(all.map((each) => each.mark()));
    failures.push(...(await Promise.all(all.map((each) => each.stop("worker")))));
  } finally {
    // The locks are in the clusters, and would block the first minute after the next start.
    await Promise.all(all.map((each) => each.release()));
  }
  failures.push(...(await Promise.all(all.map((each) => each.stop("controlplane")))));
  return failures.flat();
}

class Shutdown extends HostOperation {
  /** VMs on hosts that answer. */
  private readonly reachable = new Map<HostedNode, ListedGuest>();
  private readonly hasInventory: boolean;
  private readonly timeoutSeconds: number;

  constructor(options: HostedCluster, inventory: Inventory | undefined, timeoutSeconds: number) {
    super(options, "shutdown");
    this.hasInventory = inventory !== undefined;
    this.timeoutSeconds = timeoutSeconds;
    for (const { node, vm } of inventory ? placedNodes(options, inventory) : []) {
      const isOffline = inventory?.hosts.some(({ name, status }) => name === vm.host && status === "offline");
      if (!isOffline) this.reachable.set(node, vm);
    }
  }

  async acquire(force: boolean): Promise<void> {
    const isOff = (node: HostedNode) => node.role === "worker" || this.reachable.get(node)?.status === "stopped";
    if (nodesOf(this.options).every(isOff)) return;
    await this.lock.hold().catch((error: unknown) => {
      if (!force || !(error instanceof LockedError)) throw error;
      this.options.log(`continuing although ${error.message.replace(/; wait .*/, "")}`);
    });
  }

  release(): Promise<void> {
    return this.lock.release();
  }

  /** Proxmox VE refuses this without its quorum, or during a backup. The VM must stop anyway. */
  async mark(): Promise<void> {
    const { vms, log } = this.options;
    const marks = [...this.reachable].map(([{ name }, vm]) =>
      vms.markShutdown(vm, true).catch((error) => log(`cannot mark the VM of ${name}: ${messageOf(error)}`)),
    );
    await Promise.all(marks);
  }

  async stop(role: HostedNode["role"]): Promise<NodeFailure[]> {
    const nodes = nodesOf(this.options).filter((node) => node.role === role);
    const results = nodes.map((node) =>
      this.stopNode(node).then(
        () => [],
        (error: unknown) => [{ node: node.name, error: messageOf(error) }],
      ),
    );
    return (await Promise.all(results)).flat();
  }

  /** Prefers Proxmox VE, whose high availability would start a VM again that has stopped itself. */
  private async stopNode(node: HostedNode): Promise<void> {
    const { vms, log } = this.options;
    const vm = this.reachable.get(node);
    log(`shutting down ${node.name}`);
    if (vm) {
      return vms.shutdown(vm, this.timeoutSeconds).catch(async (error: unknown) => {
        if (!(await this.stopWithTalos(node))) throw error;
      });
    }
    if (await this.stopWithTalos(node)) return;
    if (node.vmId !== undefined && !this.hasInventory) throw new Error("neither Proxmox VE nor the node answers");
    log(`${node.name} does not answer, and counts as off`);
  }

  /** Returns false if the node does not answer. */
  private stopWithTalos(node: HostedNode): Promise<boolean> {
    return this.tools.use(async ({ talosctl }) => {
      const answers = () => talosctl.machineStatus(node).then(Boolean, () => false);
      if (!(await answers())) return false;
      await talosctl.call(node, ["shutdown", "--force", "--wait=false"]);
      await requireWithin(this.timeoutSeconds, async () => ((await answers()) ? ["it is still running"] : []));
      return true;
    });
  }
}
