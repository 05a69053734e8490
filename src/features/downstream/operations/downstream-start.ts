/** Starts the downstream machines of a management cluster, and waits until their clusters are healthy. */

import { explained } from "../../../model/message.ts";
import { bestEffort } from "../../../model/observation.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { reporting } from "../../../operations/clients/progress.ts";
import { withCauses } from "../../../operations/health/wait-causes.ts";
import { reachDownstream } from "../../../operations/managed/downstream-cluster.ts";
import { gapIn, isSameVm } from "../../../proxmox/vms/vm-inventory.ts";
import type { IdentifiedVms } from "../../../proxmox/vms/vm-ownership.ts";
import { requireWithin, tryUntil } from "../../../util/wait.ts";
import type { HostedCluster, NodeFailure } from "../../hosts/operations/hosted-cluster.ts";
import { inventoryFor } from "../../hosts/operations/hosted-cluster.ts";
import type { ManagedMachine, StartVm } from "../../hosts/operations/managed-machines.ts";
import { explainRefusal, roleHint } from "../../hosts/operations/vm-privileges.ts";
import { downstreamMachines } from "./downstream-machines.ts";
import { diagnoseMachines } from "./machine-causes.ts";

/** Time for which a machine that does not start delays its management cluster, in seconds. */
const headStartSeconds = 120;

export class DownstreamStart {
  private readonly hosted: HostedCluster;
  private readonly start: StartVm;
  private readonly started = new Set<number>();

  /** @param start tries to start a VM for some seconds */
  constructor(hosted: HostedCluster, start: StartVm) {
    this.hosted = hosted;
    this.start = start;
  }

  /** Never fails, because {@link finish} tries again. */
  async begin(): Promise<void> {
    if (!this.hosted.management) return;
    // If only their endpoint is down, the management cluster waits no longer than for a machine.
    const { vms, healthTimeoutSeconds } = this.hosted;
    const startAll = async () => {
      await requireWithin(healthTimeoutSeconds, async () => void (await vms.inventory()));
      const machines = await this.find(Math.min(headStartSeconds, healthTimeoutSeconds));
      await Promise.all(machines.map((machine) => bestEffort(this.startOnce(machine, headStartSeconds))));
    };
    await bestEffort(startAll());
  }

  /** Needs the management cluster, which has the credentials. */
  async finish(): Promise<{ healthy: string[]; failures: NodeFailure[] }> {
    const { management, cluster: own, healthTimeoutSeconds } = this.hosted;
    if (!management) return { healthy: [], failures: [] };
    const failures: NodeFailure[] = [];
    const fail = (node: string) => (error: unknown) => void failures.push({ node, error: explainRefusal(error) });
    const found = (await this.find(healthTimeoutSeconds).catch(fail(`downstream machines of ${own.name}`))) ?? [];
    await Promise.all(found.map((each) => this.startOnce(each, healthTimeoutSeconds).catch(fail(each.node.name))));
    const hasStarted = ({ node, vm }: ManagedMachine) =>
      vm.maintainedHost !== vm.host && !failures.some((failure) => failure.node === node.name);
    const waits = [...Map.groupBy(found.filter(hasStarted), ({ cluster }) => cluster)].map(([cluster, machines]) =>
      this.waitFor(cluster, machines).catch((error: unknown) => machines.map(({ node }) => fail(node.name)(error))),
    );
    await Promise.all(waits);
    return { healthy: found.filter(hasStarted).map(({ node }) => node.name), failures };
  }

  /** The hosts can still be starting. */
  private async find(seconds: number): Promise<ManagedMachine[]> {
    let machines: ManagedMachine[] = [];
    await requireWithin(seconds, async () => {
      machines = downstreamMachines(this.hosted, await this.inventory());
    });
    return machines;
  }

  /** @throws Error if the endpoint of the machines is down, so that the inventory would lack them */
  private async inventory(): Promise<IdentifiedVms> {
    const inventory = await inventoryFor([this.hosted], this.hosted.vms);
    const gaps = this.hosted.management?.hosts.map((host) => gapIn(inventory, host)) ?? [];
    if (gaps.length > 0 && gaps.every(Boolean)) throw new Error(gaps[0]);
    return inventory;
  }

  private async startOnce({ node, vm }: ManagedMachine, seconds: number): Promise<void> {
    if (this.started.has(vm.vmId)) return;
    const { vms } = this.hosted;
    const mayStart = await vms.mayStart(vm);
    // Unlike a host that still boots, this does not pass with time.
    if (mayStart.isKnown && !mayStart.value && !(await vms.isRunning(vm)))
      throw new Error(`cannot be started; ${roleHint}`);
    await this.start(node, seconds);
    this.started.add(vm.vmId);
  }

  /** Counts the nodes, whose names can differ from those of their VMs. Cluster API can delete a machine meanwhile. */
  private async waitFor(cluster: string, machines: ManagedMachine[]): Promise<void> {
    const { progress } = this.hosted;
    const { healthTimeoutSeconds } = this.hosted.management?.rolloutOf?.(cluster) ?? this.hosted;
    const management = new LiveCluster(this.hosted.cluster);
    const diagnose = () => diagnoseMachines(management.kubectl, cluster);
    const check = withCauses(diagnose, async () => {
      const { guests } = await this.inventory();
      const wanted = machines.filter(({ vm }) => guests.some((guest) => isSameVm(guest, vm))).length;
      const { kubernetes } = await reachDownstream(management.kubectl, cluster);
      const nodes = await explained("cannot read its nodes", kubernetes.nodes());
      const ready = nodes.filter((node) => node.ready && !node.cordonedByTalos).length;
      return ready >= wanted ? [] : [`${ready} of ${wanted} nodes are ready`];
    });
    const poll = reporting(`waiting for cluster ${cluster}`, progress, check);
    const problem = (await tryUntil(poll, healthTimeoutSeconds)).join("; ");
    if (problem) throw new Error(`cluster ${cluster} is not healthy after ${healthTimeoutSeconds} seconds: ${problem}`);
  }
}
