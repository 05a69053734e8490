/**
 * Gives running nodes their new addresses. Pulumi's Talos provider only connects to the new address, so the node must
 * first reboot with its new configuration. Talos then updates the peer URL of the node's etcd member, for which etcd
 * needs its quorum.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/etcd/advertised_peer.go.
 */

import { cli } from "../../config/command-name.ts";
import { shortName } from "../../model/node-names.ts";
import type { MaybeObserved } from "../../model/observed.ts";
import { requireWithin } from "../../util/wait.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import type { GateNode } from "../clients/cluster-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import { configurationProblem, linkProblem } from "../configuration/configuration-problem.ts";
import type { Gate } from "../gate/gate.ts";
import type { NodeChanges } from "../gate/node-changes.ts";
import { rebootNode } from "../gate/reboot-node.ts";
import { stageOf } from "../health/absence.ts";
import { runsAt } from "../observed/addresses.ts";
import { sameVersions, versionsIn } from "../observed/configured-versions.ts";
import { secondMachineProblem } from "../observed/find-machine.ts";
import { answerOf, isFaulty } from "../observed/liveness/talos-probe.ts";

/**
 * For each node that has not moved yet, sets `address` to where it runs now, and `nextAddress` to its planned address.
 * All operations of a run share these node objects, so they reach the node before and after its move.
 */
export async function locateNodes(
  cluster: RunningCluster,
  { nodes, talosconfig }: MaybeObserved,
): Promise<RunningCluster> {
  const locate = async (node: GateNode) => {
    const { foundAt, address: stored = node.address } = nodes.get(node.name) ?? {};
    const address = foundAt ?? stored;
    if (address === node.address || !talosconfig) return;
    const isBehind = foundAt !== undefined || (await runsAt(address, cluster.talos, talosconfig));
    if (isBehind) Object.assign(node, { address, nextAddress: node.address });
  };
  await Promise.all(cluster.nodes.map(locate));
  return cluster;
}

interface MoveOptions extends OperationOptions {
  deployed: MaybeObserved;
  gate: Gate;
  changes: NodeChanges;
  /** Nodes that `--target` or `--exclude` leaves out. @default none */
  spared?: ReadonlySet<string>;
  /** Brings absent nodes back into the cluster, before a node moves. */
  rejoin: (change: "configurations") => Promise<void>;
}

export class AddressMoves extends Operation<MoveOptions> {
  private displaced?: Promise<void>;

  /**
   * Moves the nodes that run at their `maintenanceAddress` instead of their own address. This happens once in a run and
   * before other nodes change, because the health checks of those changes can wait for these nodes. Skips a node whose
   * next configuration would still match none of its network ports.
   */
  moveDisplaced(): Promise<void> {
    const { cluster, deployed, machineConfiguration, spared } = this.options;
    this.displaced ??= this.live.connect().then(async ({ talosctl }) => {
      for (const node of cluster.nodes.filter(({ name }) => deployed.nodes.get(name)?.foundAt && !spared?.has(name))) {
        if (!(await linkProblem(node, "", await machineConfiguration(node.name), talosctl))) await this.move(node.name);
      }
    });
    return this.displaced;
  }

  /**
   * Drains and reboots a node into its planned address, before the provider applies its configuration. If an earlier
   * run has already moved it, only waits for the node and its etcd member. Does nothing if the address is unchanged.
   */
  async move(name: string): Promise<void> {
    const { cluster, deployed, gate, changes, healthTimeoutSeconds } = this.options;
    const node = cluster.nodes.find((each) => each.name === name);
    const address = node?.nextAddress ?? node?.address;
    const { foundAt, address: stored = address } = deployed.nodes.get(name) ?? {};
    const before = foundAt ?? stored;
    if (!node || !address || address === before) return;
    const configuration = await this.options.machineConfiguration(name);
    const move = { configuration, address, progress: this.options.progress };
    const tools = await this.live.connect();
    const isBehind = node.nextAddress !== undefined;
    const problem = isBehind && (await this.problemOf(node, address, configuration, tools));
    if (problem) throw new Error(`${name} was not changed: ${problem}`);
    if (cluster.isNew)
      return isBehind ? rebootNode(node, tools, { ...move, skipsGate: "not-in-kubernetes" }) : undefined;
    await this.options.lock.hold();
    // Install empty machines first: a node that seems to have moved can be an empty machine, as after a subnet change.
    await this.options.rejoin("configurations");
    if (isBehind) {
      // Upgrade first: once the node has its new configuration, nothing would show that it still needs other
      // extensions.
      const running = await tools.talosctl.machineConfiguration(node);
      if (!sameVersions(versionsIn(running), versionsIn(configuration))) await changes.beforeJoin();
      await gate.restart(name, `was moved from ${before} to ${address}`, (own, _, update) =>
        rebootNode(node, own, { ...move, update }),
      );
    } else if (!(await stageOf(node, tools.talosctl, healthTimeoutSeconds))) {
      throw new Error(
        `${name} answers neither at ${before} nor at ${address}; check its console, then run \`up\` again`,
      );
    }
    if (node.role === "worker") return;
    await requireWithin(healthTimeoutSeconds, () => peerReasons(node, tools));
  }

  private async problemOf(node: GateNode, address: string, next: string, { talosctl }: Tools) {
    const second = await secondMachineProblem(node, { talosctl });
    if (second) return second;
    const answer = await answerOf({ name: node.name, address }, talosctl);
    if (answer.kind === "empty" || isFaulty(answer))
      return `another machine answers at ${address}; choose a free address`;
    return configurationProblem(node, await talosctl.machineConfiguration(node), next, this.options.cluster, talosctl);
  }
}

/**
 * Returns a reason while etcd still has a member's old peer address. A member is healthy as soon as it can connect to
 * its peers, but they must also know its new address before the next node moves.
 */
async function peerReasons(node: GateNode, { talosctl }: Tools): Promise<string[]> {
  const [members, own] = await Promise.all([talosctl.etcdMembers(node), talosctl.addresses(node)]);
  return members
    .filter(({ hostname, address }) => hostname === shortName(node.name) && !own.includes(address))
    .map(
      ({ address }) =>
        `etcd still has ${node.name} at ${address}; check \`${cli("talosctl")} -n ${node.address} logs etcd\``,
    );
}
