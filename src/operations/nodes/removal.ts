/**
 * Removes a node from a cluster before its machine is deleted: drains it, removes it from etcd, and deletes it from
 * Kubernetes. `leaving/decide.ts` decides whether it may leave, and in which steps.
 * Source: github.com/siderolabs/talos, v1.11.5: cmd/talosctl/cmd/talos/etcd.go (`leave` on the node itself,
 * `remove-member` on another one with the ID).
 */

import { settingsPlace } from "../../config/command-name.ts";
import { messageOf } from "../../model/message.ts";
import { type Observation, observe } from "../../model/observation.ts";
import { allowed, refused, unknown, type Verdict } from "../../model/verdict.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import { LiveCluster, type Tools } from "../clients/live-cluster.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import type { NodeAddress } from "../clients/talosctl.ts";
import { AlarmError } from "../etcd/alarms.ts";
import { uncordonAfter } from "../gate/drain.ts";
import { Lock } from "../guards/lock.ts";
import { volumeLoss } from "../guards/volume-loss.ts";
import { waitForLeaders } from "../health/leader-election.ts";
import { findMachine, otherNodeProblem } from "../observed/find-machine.ts";
import type { VolumeCopies } from "../observed/storage/volume-types.ts";
import { MemberRemovals } from "./etcd/leave.ts";
import { copiesIn, type DataOptions, type ErasedNode, findLoss, lossOf, waitForReplicas } from "./leaving/data.ts";
import {
  type FinalStep,
  type Membership,
  planRemoval,
  type RemovalPlan,
  type ReversibleStep,
} from "./leaving/decide.ts";
import { successorOf, waitForMembership } from "./leaving/membership.ts";
import { deleteFromKubernetes, drainLeaving, resetMachine } from "./leaving/steps.ts";

/** `cluster` only has the planned nodes, so it lacks the nodes that are removed. */
export interface RemovalOptions extends Omit<OperationOptions, "machineConfiguration">, DataOptions {
  /** Nodes that this run adds. @default none */
  joining?: readonly string[];
}

interface LeavingNode extends ErasedNode {
  /** True if the machine keeps running after the node is removed. */
  keepsRunning: boolean;
  /** True if a user replaces this node by its name. @default false */
  isReplaced?: true;
}

class NotReplacedError extends Error {}

export class Removal extends Operation<RemovalOptions> {
  private readonly lock = new Lock();
  private readonly memberRemovals = new MemberRemovals(this.options);
  /** Control plane node whose removal has begun in this run and has not ended. */
  private unfinished?: string;
  /** The pending read of the cluster's volumes, which the previews of all nodes share. */
  private previewed?: Promise<Observation<VolumeCopies>>;

  /**
   * Removes a node from the cluster before its machine is deleted, one node at a time. Does nothing if the node is
   * still in the stack file, because its whole cluster is then being deleted.
   * @throws Error if the cluster does not tolerate the removal; the node still exists then
   */
  async leave(node: LeavingNode): Promise<void> {
    if (this.isPlanned(node.name)) return;
    const done = await this.lock.acquire();
    try {
      await this.remove(node, await this.live.connect());
    } catch (error) {
      if (error instanceof NotReplacedError) throw error;
      const reason = messageOf(error);
      const text =
        error instanceof AlarmError ? `${node.name} was not removed: ${reason}` : this.notRemoved(node, reason);
      throw new Error(text, { cause: error });
    } finally {
      done();
    }
  }

  private isPlanned(name: string): boolean {
    const { nodes, offline = [] } = this.options.cluster;
    return [...nodes, ...offline].some((node) => node.name === name);
  }

  private async remove(node: LeavingNode, tools: Tools): Promise<void> {
    const { name, keepsRunning, isReplaced = false } = node;
    const membership = await waitForMembership(node, this.options, tools.talosctl);
    if (!membership) {
      // There is no cluster to leave. Still check for data loss, because workers keep their volumes after all control
      // plane nodes were lost.
      if (this.options.cluster.isNew === false) await this.refuseLoss(node, tools);
      return;
    }
    await this.options.lock.hold();
    const recovering = isReplaced ? await waitForReplicas(name, this.options, tools) : [];
    await this.refuseLoss(node, tools, { awaitsReport: true });

    const hasMember = membership.member !== undefined;
    const hasSuccessor = successorOf(node, this.options) !== undefined;
    const { unfinished } = this;
    const plan = planRemoval({ name, keepsRunning, isReplaced, hasMember, hasSuccessor, recovering, unfinished });
    if (plan.kind === "refuse") throw new Error(plan.reason);

    if (hasMember) this.unfinished = name;
    await this.carryOut(plan, node, membership, tools);
    if (hasMember) this.unfinished = undefined;
  }

  private async carryOut(
    plan: Extract<RemovalPlan, { kind: "remove" }>,
    node: LeavingNode,
    { member, witness }: Membership,
    tools: Tools,
  ): Promise<void> {
    const { options, memberRemovals } = this;
    const { talosctl } = tools;
    let cordonedBy: KubernetesNodes | undefined;
    const steps: Record<ReversibleStep | FinalStep, () => Promise<void>> = {
      "hand-over-leaders": () => waitForLeaders(options, tools, node.name),
      announce: async () => options.announce?.(plan.announcement),
      drain: async () => {
        cordonedBy = await drainLeaving(node.name, options, tools);
      },
      "hand-over-vip": () => memberRemovals.handOverVip(node, talosctl),
      "check-again": async () => {
        await this.refuseLoss(node, tools);
        const now = member && (await waitForMembership(node, options, talosctl));
        await options.lock.hold();
        if (now?.member) witness = now.witness;
      },
      "leave-etcd": async () => {
        const replacement = successorOf(node, options);
        if (!member) return;
        await memberRemovals.leave({ node, id: member.id, isLearner: member.learner, witness, replacement }, talosctl);
      },
      "delete-from-kubernetes": () => deleteFromKubernetes(node.name, options, tools),
      "reset-machine": () => resetMachine(node, options, tools),
    };
    try {
      for (const step of plan.reversible) await steps[step]();
    } catch (error) {
      throw cordonedBy ? await uncordonAfter(error, node.name, cordonedBy) : error;
    }
    for (const step of plan.final) await steps[step]();
  }

  protected notRemoved({ name, isReplaced }: Pick<LeavingNode, "name" | "isReplaced">, reason: string): string {
    return (
      `${name} was not removed, because cluster ${this.options.cluster.name} cannot lose it now: ${reason}; ` +
      `fix the cause, then run ${isReplaced ? "`replace` again" : `\`up\` again, or add the node to ${settingsPlace()} again`}`
    );
  }

  /** Resets a bare-metal machine of a destroyed cluster, which would otherwise keep running. */
  async reset(node: NodeAddress): Promise<void> {
    await resetMachine(node, { ...this.options, isDestroyed: true }, await this.live.connect());
  }

  /** Like {@link reset}, for a node that the state does not have. Leaves all other machines alone. */
  async resetIfRunning(node: GateNode): Promise<void> {
    const tools = await this.live.connect();
    const found = await findMachine(node, tools);
    if (!found || found.status.stage === "maintenance") return;
    if (!(await otherNodeProblem(found.at, tools).catch(messageOf))) await resetMachine(found.at, this.options, tools);
  }

  /** @throws Error if the node cannot lose its disks. Changes nothing. */
  async refuseLoss(node: LeavingNode, tools: Tools, { awaitsReport = false } = {}): Promise<void> {
    const loss = await findLoss(node, this.options, tools, { awaitsReport });
    if (!loss) return;
    throw node.isReplaced ? new NotReplacedError(`${node.name} was not replaced, because ${loss}`) : new Error(loss);
  }

  /** Returns what {@link leave} will decide about the data of a node. */
  async verdict(name: string): Promise<Verdict> {
    const { cluster, leaving, joining = [] } = this.options;
    if (this.isPlanned(name)) return allowed;
    // Use the stored credentials, because all planned control plane nodes can be new.
    this.previewed ??= observe(() => copiesIn(this.options, new LiveCluster(cluster).orStored()));
    const seen = await this.previewed;
    this.previewed = undefined;
    const loss = lossOf({ node: name }, seen, this.options);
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
}
