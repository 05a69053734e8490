/**
 * Defragments etcd's members one at a time, to free the unused space in their databases. A member answers no request
 * while it is defragmented.
 */
import { hintedStack } from "../../../config/hint-context.ts";
import { bestEffort } from "../../../model/observation.ts";
import { requireWithin } from "../../../util/wait.ts";
import type { Tools } from "../../clients/live-cluster.ts";
import { Operation } from "../../clients/operation.ts";
import { adviceFor, adviceText, largerQuotaHint } from "../../etcd/advice.ts";
import { alarmIn, disarmNoSpace, isOnlyFull } from "../../etcd/alarms.ts";
import { type EtcdState, leaderLast, type Member, readEtcd } from "../../etcd/members.ts";
import { ClusterLock } from "../../guards/cluster-lock.ts";
import { refusal } from "../../health/gate-errors.ts";
import { type GateOptions, RolloutState } from "../../health/rollout-state.ts";

/** Time for a database of 8 GB on a slow disk. */
const defragmentSeconds = 1800;

export interface Defragmented {
  /** In the order of their defragmentation. */
  members: { node: string; beforeBytes: number; afterBytes: number }[];
  /** Control planes that did not answer. */
  skipped: string[];
  /** Whether the alarm NOSPACE has ended. */
  disarmed: boolean;
}

export class Defragment extends Operation<Omit<GateOptions, "retry" | "lock">> {
  private readonly lock = new ClusterLock({ ...this.options, command: "defragment" });
  private readonly gateOptions: GateOptions = { ...this.options, lock: this.lock, retry: "defragment" };
  private readonly rollout = new RolloutState(this.gateOptions);

  /** @throws Error if the gate refuses a member, or etcd still has an alarm afterwards */
  run(): Promise<Defragmented> {
    return this.lock.use(async () => this.defragmentAll(await this.live.connect()));
  }

  private async defragmentAll(tools: Tools): Promise<Defragmented> {
    const { cluster, log } = this.options;
    const members: Defragmented["members"] = [];
    const isLeft = (name: string): boolean => !members.some(({ node }) => node === name);
    let state: EtcdState;
    // Read the members again before each step, because the leader, which goes last, can change in the meantime.
    for (;;) {
      state = this.checked(await readEtcd(cluster, tools.talosctl));
      const next = leaderLast(state.members).find(({ node }) => isLeft(node.name));
      if (!next) break;
      const afterBytes = await this.defragment(next, state, tools);
      members.push({ node: next.node.name, beforeBytes: next.sizeBytes, afterBytes });
    }
    const disarmed = isOnlyFull(state);
    if (disarmed) state = this.checked(await disarmNoSpace(cluster, tools.talosctl));
    const advice = adviceFor(state, cluster.name);
    if (isOnlyFull(state)) {
      const hint = largerQuotaHint(state, hintedStack(cluster.name));
      throw new Error(`cluster ${cluster.name} was defragmented, but ${advice?.problem}; ${hint}`);
    }
    if (advice) log(adviceText(advice));
    // Learners count as skipped, because they refuse a defragmentation.
    const skipped = [...state.silent, ...(state.learners ?? []).map(({ node }) => node)].map(({ name }) => name);
    return { members, skipped: skipped.filter(isLeft), disarmed };
  }

  /** @throws Error if etcd is corrupt or has no quorum */
  private checked(state: EtcdState): EtcdState {
    const { name } = this.options.cluster;
    const alarm = isOnlyFull(state) ? undefined : alarmIn(state, name);
    if (!alarm && state.members.some(({ votes }) => votes)) return state;
    const reason = alarm?.message ?? "no etcd member reports a leader; see docs/recovery.md#etcd-has-no-quorum";
    throw new Error(`cannot defragment cluster ${name}: ${reason}`);
  }

  /** Defragments one member, and returns the new size of its database in bytes. */
  private async defragment({ node, isLeader }: Member, state: EtcdState, tools: Tools): Promise<number> {
    const { healthTimeoutSeconds, progress } = this.options;
    const { talosctl } = tools;
    // A full etcd skips the wait for the other nodes: without writes, no node can become ready, and no lost member can
    // be replaced.
    if (!isOnlyFull(state)) {
      await this.rollout
        .waitForOthers(node, tools, { interrupts: false, wave: [node.name] })
        .catch((error: unknown) => {
          throw refusal(this.gateOptions, node.name, error, "was not defragmented");
        });
    }
    progress?.(`defragmenting etcd on ${node.name}`);
    // Handing over the leadership only shortens the pause, so a failure is ignored. It fails if Talos chooses a member
    // that is down.
    if (isLeader && state.members.length > 1) await bestEffort(talosctl.call(node, ["etcd", "forfeit-leadership"]));
    await talosctl.call(node, ["etcd", "defrag"], { timeoutSeconds: defragmentSeconds });
    let sizeBytes = 0;
    await requireWithin(healthTimeoutSeconds, async () => {
      const status = await talosctl.etcdStatus(node);
      sizeBytes = status?.sizeBytes ?? 0;
      return status?.votes ? [] : [`etcd on ${node.name} does not vote after its defragmentation`];
    });
    return sizeBytes;
  }
}
