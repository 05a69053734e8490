/** The steps of a rollout inside a downstream cluster, with the operations of all other clusters. */

import { observe } from "../../../model/observation.ts";
import type { RunningCluster } from "../../../operations/clients/cluster-description.ts";
import { type GateNode, queryControlPlanes } from "../../../operations/clients/cluster-nodes.ts";
import { LiveCluster, type Tools } from "../../../operations/clients/live-cluster.ts";
import { type OperationOptions, withoutLock } from "../../../operations/clients/operation.ts";
import { reporting } from "../../../operations/clients/progress.ts";
import type { EtcdMember } from "../../../operations/clients/talosctl.ts";
import { readEtcdHealth } from "../../../operations/health/health.ts";
import { nodeReasons } from "../../../operations/health/node-health.ts";
import { withCauses } from "../../../operations/health/wait-causes.ts";
import { downstreamCluster, type Management } from "../../../operations/managed/downstream-cluster.ts";
import type { Machine } from "../../../operations/managed/machines.ts";
import { Removal } from "../../../operations/nodes/removal.ts";
import { diagnoseNodes } from "../../../operations/observed/node-causes.ts";
import { requireWithin, tryUntil, type Unmet } from "../../../util/wait.ts";
import { talosctlOf } from "./machine-causes.ts";
import { type SnapshotPlace, snapshotOf } from "./snapshot.ts";

export type RolloutSettings = Pick<OperationOptions, "healthTimeoutSeconds" | "drainTimeoutSeconds" | "requireReady">;

export type StepOptions = RolloutSettings & Pick<OperationOptions, "log" | "progress">;

/** The guard for downstream machines has decided about the volumes, because it knows `allowDataLoss`. */
class ControlPlaneRemoval extends Removal {
  override async refuseLoss(): Promise<void> {}

  protected override notRemoved({ name }: { name: string }, reason: string): string {
    return `${name} was not removed: ${reason}`;
  }
}

export class ControlPlaneSteps {
  private readonly management: Management;
  private readonly name: string;
  private readonly options: StepOptions;

  constructor(management: Management, cluster: string, options: StepOptions) {
    this.management = management;
    this.name = cluster;
    this.options = options;
  }

  /** Returns the location of the snapshot. */
  snapshot(machines: readonly Machine[], place: SnapshotPlace): Promise<string> {
    return snapshotOf(this.clusterOf(machines), place);
  }

  /** Returns whether this computer reaches the Talos API of any of the machines. */
  async reaches(machines: readonly Machine[]): Promise<boolean> {
    const { talosctl } = await this.connect(machines);
    const answers = await Promise.all(nodesOf(machines).map((node) => observe(() => talosctl.machineStatus(node))));
    return answers.some(({ isKnown }) => isKnown);
  }

  /** Returns the machines that have no healthy member of etcd. */
  async withoutEtcd<M extends Machine>(machines: readonly M[]): Promise<M[]> {
    const { talosctl } = await this.connect(machines);
    const etcd = await readEtcdHealth(nodesOf(machines), talosctl);
    return machines.filter(({ address }) => !etcd.some(({ node, healthy }) => healthy && node.address === address));
  }

  /** @throws Error if no machine can list them */
  async members(machines: readonly Machine[]): Promise<EtcdMember[]> {
    const { talosctl } = await this.connect(machines);
    return queryControlPlanes(nodesOf(machines), (node) => talosctl.etcdMembers(node));
  }

  /** The health gate: returns why a control plane does not work after the timeout, including its own API server. */
  async gate(machine: Machine, all: readonly Machine[]): Promise<string[]> {
    const { healthTimeoutSeconds, progress } = this.options;
    const [node] = nodesOf([machine]);
    const { talosctl, kubernetes, kubeconfig } = await this.connect(all);
    const check = async (): Promise<Unmet[]> => {
      if (!node) return [`${machine.name} has no address`];
      // Without this, a Talos API that is down would look like a failure of Kubernetes.
      await kubeconfig();
      return nodeReasons(node, talosctl, kubernetes);
    };
    const poll = withCauses(() => diagnoseNodes(nodesOf([machine]), talosctl, talosctlOf(this.name)), check);
    return tryUntil(reporting(`waiting for ${machine.name}`, progress, poll), healthTimeoutSeconds);
  }

  /**
   * Removes a control plane from etcd and Kubernetes. Its machine can then be deleted.
   * @param isBroken whether it is not expected to hand over its work
   * @throws Error if it can still be a member of etcd
   */
  async leave(machine: Machine, staying: readonly Machine[], isBroken: boolean): Promise<void> {
    const [node] = nodesOf([machine]);
    if (!node) return;
    const requireReady = this.options.requireReady && !isBroken;
    const removal = new ControlPlaneRemoval({
      ...this.options,
      requireReady,
      lock: withoutLock,
      cluster: this.clusterOf(staying),
    });
    await removal.leave({ ...node, keepsRunning: false });
    await this.removeRemains(machine, staying);
  }

  /** Removes a member that has never started. It has no name, and keeps etcd from accepting another learner. */
  async removeRemains(machine: Machine, staying: readonly Machine[]): Promise<void> {
    const { talosctl } = await this.connect(staying);
    await requireWithin(this.options.healthTimeoutSeconds, () =>
      queryControlPlanes(nodesOf(staying), async (witness) => {
        for (const member of await talosctl.etcdMembers(witness))
          if (isMemberOf(machine, member)) await talosctl.removeEtcdMember(witness, member.id);
      }),
    );
  }

  private clusterOf(machines: readonly Machine[]): RunningCluster {
    return downstreamCluster(this.management, this.name, nodesOf(machines));
  }

  private connect(machines: readonly Machine[]): Promise<Tools> {
    return new LiveCluster(this.clusterOf(machines)).connect();
  }
}

/**
 * Returns whether an etcd member runs on a machine.
 * The name of a member is unknown until it has started, and that of a machine's node until it has its provider ID.
 */
export function isMemberOf({ name, hostName = name, node = hostName, address }: Machine, member: EtcdMember): boolean {
  return member.hostname === node || member.address === address;
}

function nodesOf(machines: readonly Machine[]): GateNode[] {
  return machines.flatMap(({ name, hostName = name, node = hostName, address }): GateNode[] =>
    address ? [{ name: node, address, role: "controlplane" }] : [],
  );
}
