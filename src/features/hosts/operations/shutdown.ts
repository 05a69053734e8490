/**
 * Stops clusters: all workers, then all control planes. No node is drained, because pods have nowhere to go. The kubelets
 * still stop their pods in order. Downstream clusters follow one step later, so that Cluster API replaces no machine.
 */

import { messageOf } from "../../../model/message.ts";
import { bestEffort, errorBehind, observe } from "../../../model/observation.ts";
import type { RunningCluster } from "../../../operations/clients/cluster-description.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { stopVm, stopWithTalos } from "../../../operations/gate/stop-node.ts";
import { LockedError } from "../../../operations/guards/cluster-lock.ts";
import { downstreamCluster } from "../../../operations/managed/downstream-cluster.ts";
import type { ConfiguredGuest } from "../../../proxmox/vms/guest-configs.ts";
import { isManaged, type Stop } from "../../../proxmox/vms/vm-control.ts";
import { gapIn, isHostOffline, type ListedGuest } from "../../../proxmox/vms/vm-inventory.ts";
import type { IdentifiedVms } from "../../../proxmox/vms/vm-ownership.ts";
import { pendingUuidProblem } from "../../../proxmox/vms/vm-uuid.ts";
import {
  type HostedCluster,
  type HostedNode,
  HostOperation,
  type NodeFailure,
  nodesOf,
  placedNodes,
  vmOfNode,
} from "./hosted-cluster.ts";
import { machinesManagedBy } from "./managed-machines.ts";
import { explainRefusal, roleHint } from "./vm-privileges.ts";

export interface ShutdownOptions {
  /** Time for each group of nodes, after which VMs lose their power. */
  timeoutSeconds: number;
  /** Continues although another run is changing nodes, and also stops machines that `power-on` cannot bring back. */
  force: boolean;
}

interface ShutdownResult {
  /** Nodes that are off, also those that have lost their power. */
  off: string[];
  lostPower: string[];
  /** Nodes that may still run. */
  failures: NodeFailure[];
}

interface Target {
  node: HostedNode;
  /** Absent for bare metal, and if its host does not answer. */
  vm?: ListedGuest;
  step: number;
  live: LiveCluster;
  /** Absent until it has been stopped. */
  result?: Stop | { error: string };
}

/**
 * Continues after failures, because the power can be about to fail.
 * @param inventory undefined if Proxmox VE does not answer; Talos then stops the machines
 * @throws LockedError before any node stops; Error at that time if a VM would lose its UUID
 */
export async function shutDownClusters(
  clusters: readonly HostedCluster[],
  inventory: IdentifiedVms | undefined,
  { timeoutSeconds, force }: ShutdownOptions,
): Promise<ShutdownResult> {
  const all = clusters.map((cluster) => new Shutdown(cluster, inventory, timeoutSeconds));
  try {
    const locks = await Promise.all(all.map((each) => observe(() => each.acquire(force))));
    for (const lock of locks) if (!lock.isKnown) throw errorBehind(lock);
    await Promise.all(all.map((each) => each.checkUuids(force)));
    await Promise.all(all.map((each) => each.checkPrivileges(force)));
    await Promise.all(all.map((each) => each.prepare()));
    await Promise.all(all.map((each) => each.stop(0)));
  } finally {
    // The locks are in the clusters, and would block the first minute after the next start.
    await Promise.all(all.map((each) => each.release()));
  }
  for (const step of [1, 2]) await Promise.all(all.map((each) => each.stop(step)));
  const targets = all.flatMap((each) => each.targets);
  const unseen = clusters.filter(
    ({ management }) => management && (!inventory || gapIn(inventory, management.hosts[0])),
  );
  return {
    off: targets.flatMap(({ node, result }) => (typeof result === "string" ? node.name : [])),
    lostPower: targets.flatMap(({ node, result }) => (result === "lost power" ? node.name : [])),
    failures: [
      ...targets.flatMap(({ node, result }) => (typeof result === "object" ? { node: node.name, ...result } : [])),
      ...unseen.map(({ cluster }) => ({
        node: `downstream machines of ${cluster.name}`,
        error: "they cannot be found without Proxmox VE",
      })),
    ],
  };
}

class Shutdown extends HostOperation {
  readonly targets: Target[];
  private readonly inventory?: IdentifiedVms;
  private readonly timeoutSeconds: number;
  private readonly runningDownstream: RunningCluster[];

  constructor(options: HostedCluster, inventory: IdentifiedVms | undefined, timeoutSeconds: number) {
    super(options, "shutdown");
    this.inventory = inventory;
    this.timeoutSeconds = timeoutSeconds;
    const placed = inventory ? placedNodes(options, inventory) : [];
    const machines = inventory ? machinesManagedBy(options, inventory) : [];
    const reachable = (vm?: ConfiguredGuest) =>
      inventory && vm && (isHostOffline(inventory, vm.host) || vm.problem) ? undefined : vm;
    const stepOf = ({ role }: HostedNode) => (role === "worker" ? 0 : 1);
    // The nodes come from the VMs, because these must also stop if the management cluster is down.
    const downstream = [...Map.groupBy(machines, ({ cluster }) => cluster)].map(([name, own]) => {
      const nodes = own.map(({ node }) => node);
      return { own, cluster: downstreamCluster(this.live, name, nodes) };
    });
    this.runningDownstream = downstream.flatMap(({ own, cluster }) =>
      own.some(({ vm }) => vm.status !== "stopped") ? cluster : [],
    );
    this.targets = [
      ...nodesOf(options).map((node) => {
        const vm = reachable(placed.find((each) => each.node === node)?.vm);
        return { node, vm, step: stepOf(node), live: this.live };
      }),
      ...downstream.flatMap(({ own, cluster }) =>
        own.map(({ node, vm }) => ({
          node,
          vm: reachable(vm),
          step: stepOf(node) + 1,
          live: new LiveCluster(cluster),
        })),
      ),
    ];
  }

  async acquire(force: boolean): Promise<void> {
    const isOff = ({ node, vm }: Target) => node.role === "worker" || vm?.status === "stopped";
    if (this.targets.filter(({ live }) => live === this.live).every(isOff)) return;
    await this.lock.hold().catch((error: unknown) => {
      if (!force || !(error instanceof LockedError)) throw error;
      this.options.log(`continuing although ${error.problem}`);
    });
  }

  release(): Promise<void> {
    return this.lock.release();
  }

  /** A VM that cannot be read only gets a warning, because the power can be about to fail. */
  async checkUuids(force: boolean): Promise<void> {
    const { vms, log } = this.options;
    const checks = this.targets.map(async ({ node, vm, live }) => {
      if (!vm || live !== this.live || vm.status === "stopped") return [];
      const settings = await observe(() => vms.settings(vm));
      if (settings.isKnown) return pendingUuidProblem(vm, settings.value) ?? [];
      log(
        `warning: cannot check whether the VM of ${node.name} keeps its UUID: ${settings.reason}; a pending change of it takes effect now`,
      );
      return [];
    });
    const dangers = (await Promise.all(checks)).flat();
    if (dangers.length > 0 && !force) throw new Error(`no node was shut down: ${dangers.join("\n")}`);
    for (const danger of dangers) log(`warning: ${danger}`);
  }

  /** Talos stops a downstream machine without any privilege. If it then stays off, Cluster API replaces it. */
  async checkPrivileges(force: boolean): Promise<void> {
    const { vms, log } = this.options;
    const checks = this.targets.map(async (target) => {
      const { node, vm, live } = target;
      if (!vm || live === this.live || vm.status === "stopped") return;
      const mayStart = await vms.mayStart(vm);
      if (!mayStart.isKnown)
        return log(`warning: cannot check whether \`power-on\` can start ${node.name}: ${mayStart.reason}`);
      if (mayStart.value) return;
      if (force) log(`warning: \`power-on\` cannot start ${node.name}; ${roleHint}`);
      else target.result = { error: `keeps running, because \`power-on\` could not start it; ${roleHint}` };
    });
    await Promise.all(checks);
  }

  /** Marks the VMs, and reads the credentials of downstream clusters while their management cluster runs. */
  async prepare(): Promise<void> {
    const { vms, log } = this.options;
    // Proxmox VE refuses a mark without its quorum, or during a backup. The VM must stop anyway.
    const marks = this.targets.map(
      ({ node, vm, result }) =>
        vm &&
        !result &&
        vms
          .markShutdown(vm, true)
          .catch((error) => log(`cannot mark the VM of ${node.name}: ${explainRefusal(error)}`)),
    );
    // `stopVm` reports missing credentials, and then uses Proxmox VE.
    await Promise.all([...marks, ...this.runningDownstream.map((each) => bestEffort(each.talosconfig()))]);
  }

  async stop(step: number): Promise<void> {
    const stops = this.targets
      .filter((target) => target.step === step && !target.result)
      .map(async (target) => {
        target.result = await this.stopNode(target).catch((error: unknown) => ({ error: messageOf(error) }));
      });
    await Promise.all(stops);
  }

  private async stopNode({ node, vm, live }: Target): Promise<Stop> {
    const { vms, log } = this.options;
    const options = { live, vms, log, timeoutSeconds: this.timeoutSeconds };
    log(`shutting down ${node.name}`);
    if (vm) {
      return stopVm(node, vm, options).catch(async (error: unknown): Promise<Stop> => {
        const isStopped = await observe(() => stopWithTalos(node, options));
        if (!isStopped.isKnown || !isStopped.value) throw error;
        if (isManaged(vm)) log(`warning: high availability can start ${node.name} again: ${messageOf(error)}`);
        return "clean";
      });
    }
    const { problem, host = "" } = (this.inventory && vmOfNode(this.inventory, node)) ?? {};
    if (node.address !== "" && (await stopWithTalos(node, options))) {
      if (this.inventory && node.vmId !== undefined)
        log(
          `warning: Talos has stopped ${node.name}, but its VM cannot be identified${problem ? ` (${problem})` : ""}; ` +
            "the VM is not marked as shut down, a pending change of its UUID takes effect, and high availability can start it again",
        );
      return "clean";
    }
    const isUnseen =
      !this.inventory || gapIn(this.inventory, node.host) || (problem && !isHostOffline(this.inventory, host));
    if (node.vmId !== undefined && isUnseen) throw new Error("neither Proxmox VE nor the node answers");
    log(`${node.name} does not answer, and counts as off`);
    return "clean";
  }
}
