/** A running cluster together with its VMs, for the commands that act on hosts. */

import type { Rollout } from "../../../config/rollout.ts";
import type { AnyNode, RunningCluster } from "../../../operations/clients/cluster-description.ts";
import type { GateNode } from "../../../operations/clients/cluster-nodes.ts";
import { Operation, type OperationOptions } from "../../../operations/clients/operation.ts";
import { reporting } from "../../../operations/clients/progress.ts";
import { ClusterLock } from "../../../operations/guards/cluster-lock.ts";
import { nodeReasons } from "../../../operations/health/node-health.ts";
import { Tolerance } from "../../../operations/health/tolerance.ts";
import { ofNodes, waitingFor, withCauses } from "../../../operations/health/wait-causes.ts";
import { claimOf } from "../../../operations/observed/vm-claims.ts";
import type { ConfiguredGuest } from "../../../proxmox/vms/guest-configs.ts";
import { expectedVm, identifyVms } from "../../../proxmox/vms/identify-vms.ts";
import type { VmConfig, VmControl } from "../../../proxmox/vms/vm-control.ts";
import { gapIn, type Inventory, isHostOffline, type ListedGuest } from "../../../proxmox/vms/vm-inventory.ts";
import { type IdentifiedVms, isCopy, ownershipOf, type VmClaim } from "../../../proxmox/vms/vm-ownership.ts";
import { describeUnmet, requireWithin } from "../../../util/wait.ts";

export interface HostedNode extends AnyNode {
  /** Absent for bare metal. */
  vmId?: number;
  /** Host in the state, which tells the endpoint of its VM. @default unknown */
  host?: string;
  /** Identifies its VM. @default the MAC address that its VM ID implies */
  claim?: VmClaim;
  /** Hosts that its VM can run on. @default none */
  hosts?: readonly string[];
  /** Whether no `up` has succeeded since it was created. @default false */
  isUnfinished?: boolean;
}

export interface HostedCluster extends Omit<OperationOptions, "machineConfiguration" | "lock"> {
  /** Its name is that of the stack. */
  cluster: RunningCluster & { nodes: HostedNode[]; offline?: HostedNode[] };
  /** Tag of its VMs. */
  tag: string;
  podsOnControlPlanes: boolean;
  vms: VmControl;
  /** Its cluster ID and the hosts for its machines, if it has downstream clusters. @default it has none */
  management?: { rolloutOf?: (cluster: string) => Rollout; id: number; hosts: readonly string[] };
}

export interface PlacedNode {
  node: HostedNode;
  vm: ConfiguredGuest;
}

export interface NodeFailure {
  node: string;
  error: string;
}

export function nodesOf({ cluster }: HostedCluster): HostedNode[] {
  return cluster.nodes;
}

/** Reads the guests, and what identifies the VMs of these clusters. @throws Error if no endpoint can be read */
export async function inventoryFor(
  clusters: readonly HostedCluster[],
  vms: VmControl,
  listed?: Inventory,
): Promise<IdentifiedVms> {
  const nodes = clusters.flatMap(({ cluster }) => [...cluster.nodes, ...(cluster.offline ?? [])]);
  return identifyVms(
    vms.api,
    nodes.flatMap((node) => claimIn(node) ?? []),
    listed ?? (await vms.inventory()),
  );
}

/** Returns the VM of a node; undefined if it does not exist, or if another guest has taken its ID. */
export function vmOfNode(inventory: IdentifiedVms, node: HostedNode): ConfiguredGuest | undefined {
  return expectedVm(inventory, claimIn(node));
}

/** Returns whether a VM is a clone or a restored backup of a node's VM. */
export function isCopyOfNode(hosted: HostedCluster, config: VmConfig): boolean {
  return nodesOf(hosted).some(({ claim }) => claim && isCopy(claim, config));
}

function claimIn({ claim, name, vmId, host }: HostedNode): VmClaim | undefined {
  return claim ?? (vmId === undefined ? undefined : claimOf(undefined, { name, vmId, host }));
}

/** Returns the nodes whose VMs exist, control planes first. */
export function placedNodes(hosted: HostedCluster, inventory: IdentifiedVms): PlacedNode[] {
  return nodesOf(hosted)
    .toSorted((a, b) => Number(a.role === "worker") - Number(b.role === "worker"))
    .flatMap((node) => {
      const vm = vmOfNode(inventory, node);
      return vm ? [{ node, vm }] : [];
    });
}

/** Base of the operations that stop, start and move the VMs of a cluster. */
export class HostOperation extends Operation<HostedCluster> {
  protected readonly lock: ClusterLock;
  private readonly tolerance = new Tolerance(this.options);

  /** @param command name of the run for others */
  constructor(options: HostedCluster, command: string) {
    super(options);
    this.lock = new ClusterLock({ ...options, command });
  }

  /** Reads the VM again, directly before a change. @throws Error if it no longer exists, or cannot be proven to be ours */
  protected async vmOf(node: HostedNode): Promise<ListedGuest> {
    const { vms } = this.options;
    const claim = claimIn(node);
    const inventory = await identifyVms(vms.api, claim ? [claim] : [], await vms.inventory());
    const found = claim && ownershipOf(claim, inventory);
    const subject = `VM ${node.vmId} of ${node.name}`;
    if (found?.kind === "own" && found.rival)
      throw new Error(`${subject} must stay off while its copy runs; stop VM ${found.rival.vmId} first`);
    if (found?.kind === "own") return found.guest;
    if (found?.kind !== "unknown" && found?.kind !== "unproven") throw new Error(`${subject} no longer exists`);
    // Its marks can be read, and no request reaches it.
    if (found.guest && isHostOffline(inventory, found.guest.host)) return found.guest;
    throw new Error(gapIn(inventory, node.host) ?? `${subject} cannot be identified: ${found.reason}`);
  }

  /**
   * Returns why the cluster cannot lose a node now, with the checks of the gate.
   * @param away other nodes that are off or leave together with it
   * @param waitsForReplicas false once one of them has left, because its replicas are missing from then on
   */
  protected async reasonsToKeep(node: GateNode, away: readonly string[], waitsForReplicas: boolean): Promise<string[]> {
    const change = { node, interrupts: waitsForReplicas, changing: new Set([node.name, ...away]) };
    return (await this.tolerance.check(change, await this.live.connect())).reasons.map(describeUnmet);
  }

  /** Waits until {@link reasonsToKeep} is empty, with the lock. @throws Error if it is not */
  protected async admit(node: GateNode, away: readonly string[], waitsForReplicas: boolean): Promise<void> {
    const { cluster, progress, healthTimeoutSeconds } = this.options;
    const poll = withCauses(ofNodes(cluster.nodes, this.live, []), () =>
      this.reasonsToKeep(node, away, waitsForReplicas),
    );
    const check = reporting(`waiting to change ${node.name}`, progress, poll);
    await requireWithin(healthTimeoutSeconds, check).catch(({ message }: Error) => {
      throw new Error(`cluster ${cluster.name} cannot lose ${node.name} now: ${message}`);
    });
    await this.lock.hold();
  }

  /** Waits until a node is healthy, and uncordons it unless a user has cordoned it. @throws Error if it is not in time */
  protected async waitUntilBack(node: GateNode): Promise<void> {
    const { progress, healthTimeoutSeconds } = this.options;
    const { talosctl, kubernetes, kubeconfig } = await this.live.connect();
    const settle = waitingFor(node, talosctl, progress, async () => {
      await kubeconfig();
      const reasons = await nodeReasons(node, talosctl, kubernetes);
      if (reasons.length > 0) return reasons;
      const seen = (await kubernetes.nodes()).find(({ name }) => name === node.name);
      if (seen?.cordonedByRun) await kubernetes.uncordon(node.name);
      return seen?.cordonedByTalos ? [`Talos has not uncordoned ${node.name} since its shutdown`] : [];
    });
    await requireWithin(healthTimeoutSeconds, settle).catch(({ message }: Error) => {
      throw new Error(`${node.name} is not healthy after ${healthTimeoutSeconds} seconds: ${message}`);
    });
  }
}
