/** Observes etcd until it tolerates the removal of a node. */

import { shortName } from "../../../model/node-names.ts";
import { requireWithin } from "../../../util/wait.ts";
import { bootstrapState, isUnbootstrapped } from "../../clients/bootstrap-state.ts";
import { offlineMembers } from "../../clients/cluster-description.ts";
import type { GateNode } from "../../clients/cluster-nodes.ts";
import type { OperationOptions } from "../../clients/operation.ts";
import type { EtcdMember, NodeAddress, Talosctl } from "../../clients/talosctl.ts";
import { removeCorruptMember } from "../../etcd/corrupt-member.ts";
import { readEtcdHealth, withHealth } from "../../health/health.ts";
import { type EtcdDecision, type EtcdFacts, type FurtherFacts, type Membership, mayLeaveEtcd } from "./decide.ts";

type Options = Pick<OperationOptions, "cluster" | "healthTimeoutSeconds" | "log">;

type Outcome = Exclude<EtcdDecision, { kind: "observe" }>;

/** Returns the planned node with the address of a removed one: the renamed machine, or its replacement. */
export function successorOf({ address }: NodeAddress, { cluster }: Pick<Options, "cluster">): string | undefined {
  return cluster.nodes.find((node) => node.address === address)?.name;
}

/**
 * Waits until etcd tolerates the removal of a node, and returns that node's member and a healthy node that stays.
 * Returns undefined if there is no cluster. If the node's own member is corrupt, it is removed first.
 * @throws Error if etcd does not tolerate the removal in time
 */
export async function waitForMembership(
  node: NodeAddress,
  options: Options,
  talosctl: Talosctl,
): Promise<Membership | undefined> {
  const waitForOutcome = async ({ outlastsAlarm }: { outlastsAlarm: boolean }): Promise<Outcome> => {
    let outcome: Outcome = { kind: "wait", reasons: [] };
    await requireWithin(options.healthTimeoutSeconds, async () => {
      const remaining = await readEtcdHealth(options.cluster.nodes, talosctl);
      outcome = await decide(node, { remaining, successor: successorOf(node, options) }, options, talosctl);
      if (outcome.kind === "alarm" && outlastsAlarm) return [outcome.reason];
      return outcome.kind === "wait" ? outcome.reasons : [];
    });
    return outcome;
  };
  let outcome = await waitForOutcome({ outlastsAlarm: false });
  if (outcome.kind === "alarm") {
    await removeCorruptMember(node, options, talosctl);
    outcome = await waitForOutcome({ outlastsAlarm: true });
  }
  // The only other outcome here is `no-cluster`, because the waits throw if `wait` or `alarm` lasts.
  return outcome.kind === "go" ? outcome : undefined;
}

async function decide(node: NodeAddress, facts: EtcdFacts, options: Options, talosctl: Talosctl): Promise<Outcome> {
  const decision = mayLeaveEtcd(facts);
  if (decision.kind !== "observe") return decision;
  const again = (more: Partial<FurtherFacts>): Promise<Outcome> =>
    decide(node, { ...facts, ...more }, options, talosctl);
  switch (decision.next) {
    case "members":
      return again({ members: await readMembers(node, decision.witness, options, talosctl) });
    case "ownEtcd":
      return again({ ownEtcd: await bootstrapState([node], talosctl) });
    case "areOthersEmpty":
      return again({ areOthersEmpty: await isUnbootstrapped({ cluster: options.cluster, talosctl }) });
  }
}

async function readMembers(
  node: NodeAddress,
  witness: GateNode,
  { cluster }: Options,
  talosctl: Talosctl,
): Promise<FurtherFacts["members"]> {
  const listed = await talosctl.etcdMembers(witness);
  // A learner that has never started has no name. At the address of a planned node, it belongs to that node.
  const isNameless = ({ hostname, address }: EtcdMember): boolean =>
    !hostname && address === node.address && !successorOf(node, { cluster });
  const own = listed.find((member) => member.hostname === shortName(node.name) || isNameless(member));
  const others = own ? listed.filter((member) => member !== own) : [];
  return { own, others: await withHealth(others, talosctl, offlineMembers(cluster)) };
}
