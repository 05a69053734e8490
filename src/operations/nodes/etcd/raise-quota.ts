/**
 * Gives a full etcd the larger quota of the stack file. Without writes, no node can be drained or report its health, so
 * the usual checks around a node's change (the gate) cannot work. Therefore the control plane nodes reboot with only
 * the new quota, and all other changes follow through the gate.
 */

import { meaningOf } from "../../../model/effects.ts";
import { messageOf } from "../../../model/message.ts";
import { bestEffort } from "../../../model/observation.ts";
import { refused } from "../../../model/verdict.ts";
import { whileAnswering } from "../../../util/idle-timeout.ts";
import { requireWithin, type Unmet } from "../../../util/wait.ts";
import { offlineMembers } from "../../clients/cluster-description.ts";
import { controlPlanesOf, type GateNode } from "../../clients/cluster-nodes.ts";
import { alarmTypes } from "../../clients/etcd-status.ts";
import type { Tools } from "../../clients/live-cluster.ts";
import { Operation, type OperationOptions } from "../../clients/operation.ts";
import { editedConfiguration } from "../../configuration/edited-configuration.ts";
import { AlarmError, alarmIn, disarmNoSpace, isOnlyFull } from "../../etcd/alarms.ts";
import {
  corruptIds,
  defaultQuota,
  type EtcdState,
  fits,
  leaderLast,
  type Member,
  needsAllMembers,
  quotaIn,
  quotaSetting,
  readEtcd,
  statusOf,
} from "../../etcd/members.ts";
import { rebootNode } from "../../gate/reboot-node.ts";
import { quorumReasons, readEtcdHealth } from "../../health/health.ts";
import { nodeReasons } from "../../health/node-health.ts";
import { waitingFor } from "../../health/wait-causes.ts";

interface PlannedMember extends Member {
  plannedBytes: number;
}

interface LargerQuotaOptions extends OperationOptions {
  /** Nodes that this run removes or replaces. @default none */
  leaving?: string[];
  /** Can reject the reboots of these nodes. @default they are allowed */
  beforeRepair?: ((nodes: readonly string[]) => Promise<void>) | undefined;
}

export class LargerQuota extends Operation<LargerQuotaOptions> {
  private started?: Promise<void>;
  private previewed?: Promise<unknown>;

  /**
   * Clears etcd's NOSPACE alarm by applying the larger quota. Runs once in a run, before the first node changes.
   * @throws AlarmError if the stack file does not repair it
   */
  run(): Promise<void> {
    this.started ??= this.live.connect().then(async (tools) => {
      const state = await readEtcd(this.options.cluster, tools.talosctl);
      const alarm = alarmIn(state, this.options.cluster.name);
      if (!alarm) return;
      const members = await this.plan(state);
      if (!members) throw alarm;
      await this.options.beforeRepair?.(controlPlanesOf(this.options.cluster.nodes).map(({ name }) => name));
      await this.repair(members, tools).catch((error: unknown) => {
        throw new AlarmError(
          `the repair of etcd's NOSPACE alarm has stopped: ${messageOf(error)}`,
          "; fix the cause and run `up` again, or see docs/recovery.md#raise-the-quota-by-hand",
        );
      });
    });
    return this.started;
  }

  /** Reports what {@link run} will do, once in a preview. */
  async preview(): Promise<void> {
    const { cluster, log } = this.options;
    const describe = async (): Promise<void> => {
      const { talosctl } = await this.live.connect();
      if (alarmTypes(await readEtcdHealth(cluster.nodes, talosctl)).length === 0) return;
      const state = await readEtcd(cluster, talosctl);
      const [alarm, members] = [alarmIn(state, cluster.name), await this.plan(state)];
      if (!alarm) return;
      if (this.mayRemoveCorrupt(state)) return log(`${alarm.problem}; only the node of that member can leave`);
      if (!members) {
        // The refusal is provisional, so that `up` can still run: it can start a member that the repair needs, and etcd
        // accepts no other change.
        const verdict = refused(`\`up\` will not change running nodes: ${alarm.message}`, { isProvisional: true });
        return log(verdict.text, meaningOf(verdict));
      }
      const nodes = members.filter(grows).map(({ node }) => node.name);
      const reboots =
        nodes.length > 0 ? `reboots ${nodes.join(", ")} with the larger quota, without a drain, and ` : "";
      const stableText = `\`up\` first ${reboots}disarms the alarm`;
      log(`${alarm.problem}; ${stableText}`, { effects: ["reboot"], nodes, stableText });
    };
    // Ignore a failure: previews often run without access to the nodes, and `up` checks for an alarm again.
    if (!cluster.isNew) this.previewed ??= bestEffort(whileAnswering(describe));
    await this.previewed;
  }

  private mayRemoveCorrupt({ members }: EtcdState): boolean {
    const { leaving = [] } = this.options;
    const [id, ...more] = corruptIds(members);
    const stays = members.some((member) => member.id === id && !leaving.includes(member.node.name));
    return leaving.length > 0 && id !== undefined && more.length === 0 && !stays;
  }

  /** Returns the members in the order of their reboots; undefined unless the stack file makes room for all of them. */
  private async plan(state: EtcdState): Promise<PlannedMember[] | undefined> {
    if (!isOnlyFull(state)) return undefined;
    const members = await Promise.all(
      leaderLast(state.members).map(async (member) => ({
        ...member,
        plannedBytes: quotaIn(await this.options.machineConfiguration(member.node.name)),
      })),
    );
    if (members.some(grows) && needsAllMembers(state)) return undefined;
    // A custom quota counts as a request for the repair even if no member grows, because after an interruption, all
    // members can already have it.
    const isRequested = members.some((member) => grows(member) || member.plannedBytes !== defaultQuota);
    return isRequested && members.every((each) => fits(each.sizeBytes, each.plannedBytes)) ? members : undefined;
  }

  private async repair(members: PlannedMember[], tools: Tools): Promise<void> {
    const { cluster, log } = this.options;
    for (const member of members.filter(grows)) await this.reboot(member, tools);
    const alarm = alarmIn(await disarmNoSpace(cluster, tools.talosctl), cluster.name);
    if (alarm) return log(`the control plane nodes have the larger quota, but ${alarm.message}`);
    for (const { node } of members) {
      await this.waitFor(node, async () => {
        await tools.kubeconfig();
        return nodeReasons(node, tools.talosctl, tools.kubernetes);
      });
    }
  }

  private async reboot({ node, plannedBytes }: PlannedMember, tools: Tools): Promise<void> {
    const { cluster, lock, log, progress } = this.options;
    const { talosctl } = tools;
    // Check the stage too, because etcd keeps voting for up to a minute after the request for a reboot.
    const stays = async (each: GateNode): Promise<boolean> =>
      (await statusOf(each, talosctl))?.votes === true &&
      ["running", "booting"].includes((await talosctl.machineStatus(each)).stage);
    await lock.hold();
    await this.waitFor(node, async () => {
      const states = controlPlanesOf(cluster.nodes).map(async (each) => ({ node: each, healthy: await stays(each) }));
      return quorumReasons([...(await Promise.all(states)), ...offlineMembers(cluster)], node, talosctl);
    });
    log(`etcd has the alarm NOSPACE: \`up\` reboots ${node.name} with the larger quota, without a drain`);
    const value = Number.isFinite(plannedBytes) ? String(plannedBytes) : "-1";
    const running = await talosctl.machineConfiguration(node);
    const next = editedConfiguration(running, (main) => main.setIn(quotaSetting.split("."), value));
    await rebootNode(node, tools, { skipsGate: "etcd-is-full", configuration: next, progress });
    await this.waitFor(node, async () => ((await stays(node)) ? [] : [`etcd on ${node.name} does not vote yet`]));
  }

  private waitFor(node: GateNode, reasons: () => Promise<Unmet[]>): Promise<void> {
    const { healthTimeoutSeconds, progress } = this.options;
    return requireWithin(healthTimeoutSeconds, waitingFor(node, this.live, progress, reasons));
  }
}

function grows({ plannedBytes, quotaBytes }: PlannedMember): boolean {
  return plannedBytes > quotaBytes;
}
