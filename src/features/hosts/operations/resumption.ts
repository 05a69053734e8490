/** Ends the maintenance of a host for one cluster. A VM keeps its mark until its node is back, so a later run continues. */

import { aboutStack } from "../../../config/hint-context.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { reporting } from "../../../operations/clients/progress.ts";
import type { IdentifiedVms } from "../../../proxmox/vms/vm-ownership.ts";
import { requireWithin } from "../../../util/wait.ts";
import {
  type HostedCluster,
  type HostedNode,
  HostOperation,
  inventoryFor,
  type PlacedNode,
  placedNodes,
} from "./hosted-cluster.ts";
import { managedMachines } from "./managed-machines.ts";
import { accountedVms } from "./stray-vms.ts";

export class Resumption extends HostOperation {
  private readonly host: string;

  constructor(options: HostedCluster, host: string) {
    super(options, "resume");
    this.host = host;
  }

  /** A cluster that does not recover must not keep the nodes of the others off. @throws Error with a line per failure */
  static async runAll(all: readonly Resumption[], signal: AbortSignal, done: (node: string) => void): Promise<void> {
    const errors: string[] = [];
    for (const each of all) await each.run(signal, done).catch((error: unknown) => errors.push(messageOf(error)));
    if (errors.length > 0) throw new Error(errors.join("\n"));
  }

  /** Returns the nodes that `maintain` has taken off the host. */
  marked(inventory: IdentifiedVms): PlacedNode[] {
    return accountedVms([this.options], inventory).filter(({ vm }) => vm.maintainedHost === this.host);
  }

  /**
   * Starts the VMs that are off, and then migrates the others back, which needs a complete cluster.
   * @param signal stops before the next migration
   * @param done receives each node that is back
   */
  async run(signal: AbortSignal, done: (node: string) => void): Promise<void> {
    await aboutStack(this.options.cluster, () => this.returnNodes(signal, done));
    for (const each of managedMachines()) await each.moves(this.options, this.host).return(signal, done);
  }

  private async returnNodes(signal: AbortSignal, done: (node: string) => void): Promise<void> {
    const { vms } = this.options;
    const inventory = await inventoryFor([this.options], vms);
    const marked = placedNodes(this.options, inventory).filter(({ vm }) => vm.maintainedHost === this.host);
    if (marked.length === 0) return;
    const running = new Set<HostedNode>();
    for (const { node, vm } of placedNodes(this.options, inventory)) {
      const isRunning = await observe(() => vms.isRunning(vm));
      if (isRunning.isKnown ? isRunning.value : vm.status === "running") running.add(node);
    }
    // `power-on` starts a cluster that was shut down in the meantime.
    const isShutDown = running.size === 0 && marked.some(({ vm }) => vm.isShutDown);
    const finish = async (node: HostedNode) => {
      if (!isShutDown) await this.waitUntilBack(node);
      await vms.unmarkMaintenance(await this.vmOf(node));
      done(node.name);
    };
    const away = marked.filter(({ node, vm }) => running.has(node) && vm.host !== this.host).map(({ node }) => node);
    const staying = marked.map(({ node }) => node).filter((node) => !away.includes(node));
    await this.lock.use(async () => {
      for (const node of staying) {
        // The manager for high availability also moves stopped VMs off a host that reboots.
        await this.moveBack(node);
        if (!isShutDown && !running.has(node)) await this.start(node);
      }
      for (const node of staying) await finish(node);
      for (const node of away) {
        signal.throwIfAborted();
        await this.admit(node, [], true);
        await this.moveBack(node);
        await finish(node);
      }
    });
  }

  /** Waits until a running cluster with nodes on the host passes the health checks again, including those of replicas. */
  async waitForCluster(): Promise<void> {
    const { cluster, vms, progress, healthTimeoutSeconds } = this.options;
    const placed = placedNodes(this.options, await inventoryFor([this.options], vms));
    const { node, vm } = placed.find((each) => each.vm.host === this.host) ?? {};
    if (!node || !vm || !(await vms.isRunning(vm))) return;
    // A VM that its host has started still has the mark of the shutdown.
    for (const each of placed) if (each.vm.isShutDown && !(await vms.isRunning(each.vm))) return;
    const check = reporting(`waiting for cluster ${cluster.name}`, progress, () => this.reasonsToKeep(node, [], true));
    await requireWithin(healthTimeoutSeconds, check).catch(({ message }: Error) => {
      throw new Error(`cluster ${cluster.name} is not healthy after ${healthTimeoutSeconds} seconds: ${message}`);
    });
  }

  private async start(node: HostedNode): Promise<void> {
    this.options.log(`starting ${node.name}`);
    await this.options.vms.start(await this.vmOf(node));
  }

  private async moveBack(node: HostedNode): Promise<void> {
    const vm = await this.vmOf(node);
    if (vm.host === this.host) return;
    this.options.log(`migrating ${node.name} back to ${this.host}`);
    await this.options.vms.migrate(vm, this.host);
  }
}
