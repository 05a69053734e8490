/**
 * Starts a cluster: its control planes, and its workers once the Kubernetes API answers. Its downstream machines start
 * first, so that Cluster API does not find them off.
 */

import { orrery } from "../../../config/command-name.ts";
import { messageOf } from "../../../model/message.ts";
import { bestEffort, observe } from "../../../model/observation.ts";
import { controlPlanesOf } from "../../../operations/clients/cluster-nodes.ts";
import { reporting } from "../../../operations/clients/progress.ts";
import { hostsWithQuorum } from "../../../operations/conditions/conditions.ts";
import { ofNodes, withCauses } from "../../../operations/health/wait-causes.ts";
import { requireWithin, tryUntil } from "../../../util/wait.ts";
import {
  type HostedCluster,
  type HostedNode,
  HostOperation,
  inventoryFor,
  type NodeFailure,
  nodesOf,
  vmOfNode,
} from "./hosted-cluster.ts";
import { managedMachines } from "./managed-machines.ts";

export class PowerOn extends HostOperation {
  private readonly failures: NodeFailure[] = [];
  /** Nodes that stay off, because their hosts are in maintenance. */
  private readonly skipped: string[] = [];

  constructor(options: HostedCluster) {
    super(options, "power-on");
  }

  /**
   * Waits until all nodes are healthy. A node that fails does not stop the others.
   * @throws LockedError if another run is changing the cluster; Error if a maintenance keeps etcd from its quorum
   */
  async run(): Promise<{ healthy: string[]; failures: NodeFailure[]; skipped: string[] }> {
    await this.requireQuorum();
    const starts = managedMachines().map((each) =>
      each.start(this.options, (node, seconds) => this.start(node, seconds)),
    );
    await this.lock.use(async () => {
      for (const start of starts) await start.begin();
      await this.startNodes();
    });
    const managed = await Promise.all(starts.map((start) => start.finish()));
    const healthy = managed.flatMap((each) => each.healthy);
    const failures = managed.flatMap((each) => each.failures);
    const absent = [...this.skipped, ...this.failures.map(({ node }) => node)];
    const own = nodesOf(this.options).flatMap(({ name }) => (absent.includes(name) ? [] : name));
    return { healthy: [...own, ...healthy], failures: [...this.failures, ...failures], skipped: this.skipped };
  }

  /** Passes if Proxmox VE does not answer yet. */
  private async requireQuorum(): Promise<void> {
    const { cluster, vms } = this.options;
    const inventory = await observe(() => inventoryFor([this.options], vms));
    if (!inventory.isKnown) return;
    const found = controlPlanesOf(nodesOf(this.options)).map((node) => vmOfNode(inventory.value, node));
    const hosts = hostsWithQuorum(found.map((vm) => ({ ...vm, isRunning: vm?.status === "running" })));
    if (hosts.length === 0) return;
    const commands = hosts.map((host) => `\`${orrery(`resume ${host}`)}\``).join(" and then ");
    const cause = `cluster ${cluster.name} has no quorum during the maintenance of ${hosts.join(", ")}`;
    throw new Error(`${cause}; run ${commands} first`);
  }

  private async startNodes(): Promise<void> {
    const nodes = nodesOf(this.options);
    // A majority suffices, so the workers do not wait for a host that stays off.
    const controlPlanes = controlPlanesOf(nodes).map((node) => this.attempt(node, () => this.start(node)));
    await this.waitForApi();
    await this.lock.hold().catch(async (error: unknown) => {
      await Promise.all(controlPlanes);
      throw error;
    });
    const workers = nodes.filter(({ role }) => role === "worker");
    await Promise.all([...controlPlanes, ...workers.map((node) => this.attempt(node, () => this.start(node)))]);
    const absent = [...this.skipped, ...this.failures.map(({ node }) => node)];
    const started = nodes.filter(({ name }) => !absent.includes(name));
    await Promise.all(started.map((node) => this.attempt(node, () => this.waitUntilBack(node))));
  }

  /** Tries until the timeout, because hosts and their storages can still be starting. */
  private async start(node: HostedNode, seconds = this.options.healthTimeoutSeconds): Promise<void> {
    const { vms, log, progress } = this.options;
    const { vmId, host } = node;
    if (vmId === undefined) return log(`${node.name} is bare metal: power it on if it is off`);
    log(`starting ${node.name}`);
    const start = reporting(`waiting to start ${node.name}`, progress, async () => {
      // The name of a downstream machine is unknown while its host is silent.
      const vm = nodesOf(this.options).includes(node) ? await this.vmOf(node) : await vms.locate({ vmId, host });
      if (vm.maintainedHost === vm.host) {
        // The host can be off. `resume` starts the VM despite the mark, because other nodes of the cluster run.
        await bestEffort(vms.markShutdown(vm, false));
        log(`${node.name} is not started, because ${vm.host} is in maintenance`);
        this.skipped.push(node.name);
        return [];
      }
      // Without the mark, `up` can change a VM that does not start.
      await vms.markShutdown(vm, false);
      await vms.start(vm);
      return [];
    });
    await requireWithin(seconds, start);
  }

  /** Workers also start without it, and their health check reports the reason. */
  private async waitForApi(): Promise<void> {
    const { cluster, progress, healthTimeoutSeconds } = this.options;
    const isReady = withCauses(ofNodes(controlPlanesOf(cluster.nodes), this.live), async () =>
      (await this.live.kubernetes.ready()) ? [] : ["its API is not ready yet"],
    );
    await tryUntil(reporting(`waiting for cluster ${cluster.name}`, progress, isReady), healthTimeoutSeconds);
  }

  private async attempt({ name }: HostedNode, work: () => Promise<void>): Promise<void> {
    await work().catch((error: unknown) => this.failures.push({ node: name, error: messageOf(error) }));
  }
}
