/**
 * Removes a node from a cluster before its machine is deleted: drains it, removes it from etcd, and deletes it from
 * Kubernetes. A deleted control plane that is still a member of etcd would eventually cost the quorum and the cluster.
 * Source: github.com/siderolabs/talos, v1.11.5: cmd/talosctl/cmd/talos/etcd.go (`leave` on the node itself,
 * `remove-member` on another one with the ID); etcd.io/docs: more than half of the remaining members must be healthy.
 */

import { cli, settingsPlace } from "../../config/command-name.ts";
import { rolloutSetting } from "../../config/rollout.ts";
import { requireWithin, tryUntil, type Unmet } from "../../machines/wait.ts";
import { waitReasons } from "../../model/guards.ts";
import { messageOf } from "../../model/message.ts";
import { shortName } from "../../model/node-names.ts";
import { offlineNames } from "../../model/offline.ts";
import { allowed, refused, unknown, type Verdict } from "../../model/verdict.ts";
import { bootstrapState } from "../clients/bootstrap-state.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import {
  ClusterTools,
  Operation,
  type OperationOptions,
  offlineMembers,
  type RunningCluster,
  type Tools,
} from "../clients/cluster-tools.ts";
import { alarmReason } from "../clients/etcd-status.ts";
import type { KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import { reporting } from "../clients/progress.ts";
import type { EtcdMember, NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { AlarmError } from "../etcd/alarms.ts";
import { removeCorruptMember } from "../etcd/corrupt-member.ts";
import { uncordonAfter, waitUntilDetached } from "../gate/drain.ts";
import { evictPods } from "../gate/evict-pods.ts";
import { Lock } from "../guards/lock.ts";
import { type DiskPlan, type Erasure, volumeLoss } from "../guards/volume-loss.ts";
import { memberStates, readEtcdHealth } from "../health/health.ts";
import { waitForLeaders } from "../health/leader-election.ts";
import { Recovery } from "../health/recovery.ts";
import { withStoredAccess } from "../observed/liveness/cluster-access.ts";
import { type Observation, observe } from "../observed/observation.ts";
import { unchangedReports } from "../observed/storage/ceph-report.ts";
import { readVolumeCopies } from "../observed/storage/volume-copies.ts";
import { lockedFolders, readMounts } from "../observed/storage/volume-mounts.ts";
import type { VolumeCopies } from "../observed/storage/volume-types.ts";
import { MemberRemovals } from "./etcd/leave.ts";

/** The cluster contains only planned nodes. */
export type RemovalOptions = Omit<OperationOptions, "machineConfiguration"> &
  Pick<Erasure, "leaving" | "trustedVolumeDrivers"> & {
    /** Nodes that this run adds. @default none */
    joining?: readonly string[];
  };

interface LeavingNode extends NodeAddress, Pick<Erasure, "keepsDataDisks"> {
  /** True if the machine keeps running after the node is removed. */
  keepsRunning: boolean;
  /** True if a user replaces this node by its name. @default false */
  isReplaced?: true;
  /** Stands in for the machine configuration of a node that does not answer. @default none */
  plannedConfiguration?: () => Promise<string>;
}

interface Membership {
  /** Member of the node; undefined if it has none. */
  member?: EtcdMember;
  /** A remaining control plane with a healthy member. */
  witness: GateNode;
}

class NotReplacedError extends Error {}

export class Removal extends Operation<RemovalOptions> {
  private readonly lock = new Lock();
  private readonly memberRemovals = new MemberRemovals(this.options);
  /** Control plane whose removal has begun in this run and has not ended. The engine starts all removals together. */
  private unfinished?: string;
  /** Request in progress, which the previews of all nodes share. */
  private previewed?: Promise<Observation<VolumeCopies>>;

  /**
   * Runs before the machine of a node is deleted. Planned nodes are only deleted with their cluster.
   * @throws Error if the cluster does not tolerate the removal; the node still exists then
   */
  async leave(node: LeavingNode): Promise<void> {
    if (this.isPlanned(node.name)) return;
    const done = await this.lock.acquire();
    try {
      await this.tools.use((tools) => this.remove(node, tools));
    } finally {
      done();
    }
  }

  private isPlanned(name: string): boolean {
    const { nodes, offline = [] } = this.options.cluster;
    return [...nodes, ...offline].some((node) => node.name === name);
  }

  private async remove(node: LeavingNode, tools: Tools): Promise<void> {
    try {
      const membership = await this.waitForQuorum(node, tools);
      if (!membership) {
        // Workers still have their volumes after all control planes were lost.
        if (this.options.cluster.isNew === false) await this.refuseLoss(node, tools);
        return;
      }
      const { member } = membership;
      await this.options.lock?.hold();
      const recovering = await this.waitForRecovery(node, tools);
      await this.refuseLoss(node, tools, { awaitsReport: true });
      if (recovering.length > 0) {
        throw new Error(
          `${recovering.join("; ")} (if this node is the cause, ${rolloutSetting("requireReady: false")} skips the wait)`,
        );
      }
      if (member && (this.unfinished ?? node.name) !== node.name)
        throw new Error(`the removal of ${this.unfinished} has failed`);
      if (member) this.unfinished = node.name;
      if (member) await waitForLeaders(this.options, tools, node.name);
      const replacement = this.replacementOf(node)?.name;
      this.options.announce?.(`${node.name} is drained and leaves the cluster${fateOf(node, replacement)}`);
      const cordonedBy = await this.drain(node, tools);
      try {
        if (member && !replacement) await this.memberRemovals.handOverVip(node, tools.talosctl);
        // Both can take minutes.
        await this.refuseLoss(node, tools);
        const now = member && (await this.waitForQuorum(node, tools));
        await this.options.lock?.hold();
        if (now?.member) Object.assign(membership, now);
      } catch (error) {
        throw cordonedBy ? await uncordonAfter(error, node.name, cordonedBy) : error;
      }
      const { witness } = membership;
      if (member) await this.memberRemovals.leave({ node, id: member.id, witness, replacement }, tools.talosctl);
      await this.deleteFromKubernetes(node, tools);
      if (node.keepsRunning && !replacement) await this.reset(node);
      if (member) this.unfinished = undefined;
    } catch (error) {
      if (error instanceof NotReplacedError) throw error;
      if (error instanceof AlarmError) throw new Error(`${node.name} was not removed: ${error.message}`);
      throw new Error(this.notRemoved(node, messageOf(error)));
    }
  }

  protected notRemoved({ name, isReplaced }: Pick<LeavingNode, "name" | "isReplaced">, reason: string): string {
    return (
      `${name} was not removed, because cluster ${this.options.cluster.name} cannot lose it now: ${reason}; ` +
      `fix the cause, then run ${isReplaced ? "`replace` again" : `\`up\` again, or add the node to ${settingsPlace()} again`}`
    );
  }

  /** Resets a machine that is not deleted. With its configuration, it would join the cluster again at its next boot. */
  reset(node: NodeAddress): Promise<void> {
    return this.tools.use(async ({ talosctl }) => {
      try {
        await talosctl.reset(node);
      } catch (error) {
        // An interrupted run, or the upgrade in this run, has already reset the machine.
        if ((await talosctl.stage(node).catch(() => undefined)) === "maintenance") return;
        const { name, address } = node;
        this.options.log(
          `${name} was removed but not reset: ${messageOf(error)}; it joins again at its next boot unless you run ` +
            `\`${cli("talosctl")} -n ${address} reset --graceful=false --reboot\``,
        );
      }
    });
  }

  /** Waits until etcd tolerates the removal; undefined if there is no cluster yet. */
  private async waitForQuorum(node: NodeAddress, tools: Tools, mayRepair = true): Promise<Membership | undefined> {
    const { talosctl } = tools;
    const { cluster, healthTimeoutSeconds } = this.options;
    let found: Membership | undefined;
    let bootstrapped = true;
    let alarm: string | undefined;
    await requireWithin(healthTimeoutSeconds, async () => {
      const etcd = await readEtcdHealth(cluster.nodes, talosctl);
      alarm = alarmReason(etcd);
      if (alarm) return mayRepair ? [] : [alarm];
      const witness = etcd.find(({ healthy }) => healthy)?.node;
      if (!witness) {
        const state = await bootstrapState([node], talosctl);
        // The remaining nodes may all be about to join the removed one. The only control plane has all data of etcd,
        // even if it does not answer.
        const hasCluster = state === "has-cluster" || (etcd.length === 0 && state !== "empty");
        bootstrapped = hasCluster || !(await this.tools.notBootstrapped(talosctl));
        return bootstrapped ? ["no remaining control plane has a healthy etcd member"] : [];
      }
      const members = await talosctl.etcdMembers(witness);
      // A healthy member with the address of a planned node belongs to that node, even if its name differs.
      const isTakenOver = etcd.some(
        ({ healthy, node: { name } }) => healthy && name === this.replacementOf(node)?.name,
      );
      const member = isTakenOver ? undefined : members.find(({ hostname }) => hostname === shortName(node.name));
      found = { witness, member };
      return member ? waitReasons("removal-quorum", await quorumProblems(member, members, talosctl, cluster)) : [];
    });
    if (!alarm) return bootstrapped ? found : undefined;
    await removeCorruptMember(node, this.options, talosctl);
    return this.waitForQuorum(node, tools, false);
  }

  /** Waits like a reboot before a node is replaced, and returns what has not recovered. */
  private async waitForRecovery({ name, isReplaced }: LeavingNode, { kubectl }: Tools): Promise<string[]> {
    const { requireReady, cluster, healthTimeoutSeconds, progress } = this.options;
    if (!isReplaced || !requireReady || cluster.isNew) return [];
    const recovery = new Recovery(this.options);
    const poll = reporting(`waiting before ${name} is replaced`, progress, async () => {
      const api = await kubectl();
      const seen = (await api.nodes()).find((node) => node.name === name);
      // Replicas cannot recover on a node that is down, or that an interrupted run has drained.
      return seen?.ready && !seen.cordonedByRun ? await recovery.reasons(api.kubectl) : [];
    });
    return tryUntil(poll, healthTimeoutSeconds);
  }

  /**
   * @param awaitsReport whether Ceph's health only counts if Rook has checked it after this call began
   * @throws Error if the node cannot lose its disks. Changes nothing.
   */
  async refuseLoss(node: LeavingNode, tools: Tools, { awaitsReport = false } = {}): Promise<void> {
    const { name, keepsDataDisks: plan } = node;
    const seen = await observe(() => copiesIn(this.options, tools));
    const own = seen.isKnown
      ? seen.value.holdings.filter(({ copies }) => copies.some((each) => each.node === name))
      : [];
    const keepsDataDisks = plan && own.length > 0 ? { ...plan, ...(await disksOf(node, tools)) } : plan;
    const loss = this.lossOf({ node: name, keepsDataDisks }, seen);
    if (loss)
      throw node.isReplaced ? new NotReplacedError(`${name} was not replaced, because ${loss}`) : new Error(loss);
    const clusters = new Set(own.flatMap(({ reportedBy }) => reportedBy ?? []));
    if (!awaitsReport || keepsDataDisks || clusters.size === 0) return;
    const { healthTimeoutSeconds, progress } = this.options;
    const poll = async (): Promise<Unmet[]> => unchangedReports((await tools.kubectl()).kubectl, [...clusters]);
    await requireWithin(healthTimeoutSeconds, reporting(`waiting before ${name} is removed`, progress, poll));
    await this.refuseLoss(node, tools);
  }

  private lossOf(erasure: Erasure, seen: Observation<VolumeCopies>): string | undefined {
    const { cluster, leaving, trustedVolumeDrivers } = this.options;
    // A cluster that was never bootstrapped has no Kubernetes API.
    if (cluster.isNew && !seen.isKnown) return undefined;
    return volumeLoss(seen, { ...erasure, leaving, trustedVolumeDrivers });
  }

  /** Returns what {@link leave} will decide about the data of a node. */
  async verdict(name: string): Promise<Verdict> {
    const { cluster, leaving, joining = [] } = this.options;
    if (this.isPlanned(name)) return allowed;
    // All planned control planes can be new.
    this.previewed ??= observe(() =>
      new ClusterTools(cluster).use((tools) => copiesIn(this.options, withStoredAccess(tools, cluster))),
    );
    const seen = await this.previewed;
    this.previewed = undefined;
    const loss = this.lossOf({ node: name }, seen);
    if (loss && !seen.isKnown) return unknown(`cannot check which volumes ${name} has: ${seen.reason}`);
    if (loss) {
      const first =
        joining.length > 0
          ? `; to move data to ${joining.join(", ")}, first run \`up\` with both the old and the new nodes`
          : "";
      return refused(`\`up\` will not remove ${name}: ${loss}${first}`, {
        error: this.notRemoved({ name }, loss + first),
      });
    }
    if (cluster.isNew || !volumeLoss(seen, { node: name, leaving })) return allowed;
    const setting = "rollout.trustedVolumeDrivers";
    return {
      kind: "overridden",
      setting,
      text: `${name} is removed without a check of the volumes that \`${setting}\` covers`,
    };
  }

  /**
   * Drains a node. If it is not ready, its pods cannot be evicted.
   * @returns the API if this function has cordoned the node
   */
  private async drain({ name }: NodeAddress, { kubectl }: Tools): Promise<KubernetesNodes | undefined> {
    const { drainTimeoutSeconds, requireReady, log } = this.options;
    let cordonedBy: KubernetesNodes | undefined;
    try {
      const api = await kubectl();
      const seen = (await api.nodes()).find((node) => node.name === name);
      if (!seen) return undefined;
      if (!seen.cordoned) {
        await api.cordon(name);
        cordonedBy = api;
      }
      if (!seen.ready) {
        log(`${name} is not ready, so Kubernetes must move its pods`);
        return cordonedBy;
      }
      try {
        await evictPods(name, api, this.options);
        // Pods can only use their volumes on another node after these are detached.
        await waitUntilDetached(name, api, drainTimeoutSeconds);
      } catch (error) {
        throw requireReady && !seen.cordoned ? await uncordonAfter(error, name, api) : error;
      }
    } catch (error) {
      if (requireReady) throw error;
      log(`removing ${name} although its pods were not evicted: ${messageOf(error)}`);
    }
    return cordonedBy;
  }

  /** Returns the planned node with the address of a removed one: the renamed machine, or its replacement. */
  private replacementOf({ address }: NodeAddress): GateNode | undefined {
    return this.options.cluster.nodes.find((node) => node.address === address);
  }

  /**
   * Without a cloud provider, Kubernetes keeps the node of a deleted machine. After a control plane has left etcd, it
   * can take some time until another one takes over the virtual IP.
   */
  private async deleteFromKubernetes({ name }: NodeAddress, { kubectl }: Tools): Promise<void> {
    const { healthTimeoutSeconds, requireReady, log } = this.options;
    const reasons = await tryUntil(async () => (await kubectl()).deleteNode(name), healthTimeoutSeconds);
    if (reasons.length === 0) return;
    if (requireReady) throw new Error(reasons.join("; "));
    log(
      `${name} is still registered in Kubernetes: ${reasons.join("; ")}; run \`${cli("kubectl")} delete node ${name}\``,
    );
  }
}

/** @param replacement node that its machine becomes */
function fateOf({ keepsRunning, isReplaced }: LeavingNode, replacement: string | undefined): string {
  if (isReplaced) return "; its system disk is erased";
  if (!keepsRunning) return "; its VM is deleted with all its disks";
  return replacement ? "" : "; its machine is wiped";
}

async function disksOf(node: LeavingNode, { talosctl }: Tools): Promise<Pick<DiskPlan, "mounts" | "locked">> {
  const [mounts, running] = await Promise.all([
    observe(() => readMounts(node, talosctl)),
    observe(() => talosctl.machineConfiguration(node, { timeoutSeconds: 10 })),
  ]);
  const configuration = running.isKnown ? running.value : await node.plannedConfiguration?.();
  return {
    mounts: mounts.isKnown ? mounts.value : undefined,
    locked: configuration ? lockedFolders(configuration) : undefined,
  };
}

async function copiesIn({ cluster }: RemovalOptions, { kubectl }: Tools): Promise<VolumeCopies> {
  return readVolumeCopies((await kubectl()).kubectl, offlineNames(cluster));
}

/** Returns why etcd would lose its quorum without a member. Other nodes that will be removed still count as members. */
async function quorumProblems(
  leaving: EtcdMember,
  members: EtcdMember[],
  talosctl: Talosctl,
  cluster: RunningCluster,
): Promise<string[]> {
  if (leaving.learner) return [];
  const staying = members.filter(({ id, learner }) => !learner && id !== leaving.id);
  if (staying.length === 0) return [`${leaving.hostname} is the only etcd member`];
  const unhealthy = (await memberStates(staying, talosctl, offlineMembers(cluster))).flatMap(({ name, healthy }) =>
    healthy ? [] : name,
  );
  const needed = Math.floor(staying.length / 2) + 1;
  if (staying.length - unhealthy.length >= needed) return [];
  return [
    `etcd would have ${staying.length} ${staying.length === 1 ? "member" : "members"} without ${leaving.hostname} and needs ${needed} healthy ones (unhealthy: ${unhealthy.sort().join(", ")})`,
  ];
}
