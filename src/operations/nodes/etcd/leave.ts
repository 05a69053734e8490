/**
 * Takes a control plane out of etcd.
 * Source: github.com/siderolabs/talos, v1.13.9: internal/pkg/etcd/etcd.go (`LeaveCluster` removes the member, and only
 * then stops etcd and deletes its data) and internal/app/machined/pkg/controllers/network/operator/vip.go.
 */

import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { pause, requireWithin, tryUntil } from "../../../util/wait.ts";
import type { OperationOptions } from "../../clients/operation.ts";
import { type NodeAddress, problemOf, type Talosctl } from "../../clients/talosctl.ts";
import { endpointHostIn, vipsIn } from "../../health/vip.ts";

/** Time for which a former member remains a candidate in the VIP election, until its lease expires. */
const leaseSeconds = 60;
const handOverSeconds = 60;

interface MemberRemoval {
  node: NodeAddress;
  /** ID of its member. */
  id: string;
  /** A learner cannot leave etcd by itself, because Talos waits until the member is healthy. @default false */
  isLearner?: boolean;
  /** A remaining control plane with a healthy member. */
  witness: NodeAddress;
  /** Name of the planned node that now has the address of the leaving node. @default none */
  replacement?: string;
}

/** Removes members one after another. */
export class MemberRemovals {
  private readonly options: Pick<OperationOptions, "healthTimeoutSeconds" | "log">;
  private lastLeftMs = Number.NEGATIVE_INFINITY;

  constructor(options: MemberRemovals["options"]) {
    this.options = options;
  }

  /** Asks a node to leave etcd. If it can't, the witness removes its member. */
  async leave({ node, id, isLearner = false, witness, replacement }: MemberRemoval, talosctl: Talosctl): Promise<void> {
    const { healthTimeoutSeconds, log } = this.options;
    let mustRemove = isLearner;
    try {
      if (replacement) throw new Error(`its address now belongs to ${replacement}`);
      if (!isLearner) await talosctl.leaveEtcd(node);
    } catch (error) {
      log(`${node.name} could not leave etcd, so ${witness.name} removes it: ${problemOf(error)}`);
      mustRemove = true;
    }
    const isMember = async () => (await talosctl.etcdMembers(witness)).some((member) => member.id === id);
    // Check the members before each attempt, because a failed request can have removed the member. Retry, because etcd
    // refuses removals for some seconds after an election.
    await requireWithin(healthTimeoutSeconds, async () => {
      if (!(await isMember())) return [];
      if (mustRemove) await talosctl.removeEtcdMember(witness, id);
      return (await isMember()) ? [`${node.name} is still an etcd member`] : [];
    });
    this.lastLeftMs = performance.now();
  }

  /**
   * Makes a node give up the VIP, by restarting its kubelet. This must happen before it leaves etcd: afterwards it
   * can't resign from the VIP election, which uses etcd, so the endpoint stays down until its lease expires. Its
   * request to leave etcd also hangs if the VIP is the source address. A node that does not answer has no VIP to give
   * up.
   */
  handOverVip(node: NodeAddress, talosctl: Talosctl): Promise<void> {
    return this.releaseVip(node, talosctl).catch((error: unknown) =>
      this.options.log(
        `cannot hand over the VIP if ${node.name} holds it, so the endpoint can be down for a minute: ${messageOf(error)}`,
      ),
    );
  }

  private async releaseVip(node: NodeAddress, talosctl: Talosctl): Promise<void> {
    const read = (): Promise<string> => talosctl.machineConfiguration(node, { timeoutSeconds: 10 });
    const first = await observe(read);
    // Ask a second time before skipping the node, because one failed request doesn't prove that it is down.
    if (!first.isKnown && !(await observe(() => talosctl.addresses(node))).isKnown) return;
    const running = first.isKnown ? first.value : await read();
    // The endpoint's address can be a VIP, unless it is the node's own address.
    const vips = [endpointHostIn(running), ...vipsIn(running)].filter((vip) => vip && vip !== node.address);
    if (vips.length === 0) return;
    const holdsVip = async () => (await talosctl.addresses(node)).some((address) => vips.includes(address));
    if (!(await holdsVip())) return;
    // Wait until the lease of the previously removed node has expired, or that node could win the VIP election.
    const left = leaseSeconds - (performance.now() - this.lastLeftMs) / 1000;
    if (left > 0) await pause(left);
    await talosctl.call(node, ["service", "kubelet", "restart"]);
    await tryUntil(async () => ((await holdsVip()) ? [`${node.name} has the VIP`] : []), handOverSeconds);
  }
}
