/** Asks control plane nodes whether they belong to the cluster in Pulumi's state. A missing answer proves nothing. */

import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import { ToolError } from "../../util/run-tool.ts";
import { ClusterTools, type RunningCluster } from "../clients/cluster-tools.ts";
import { failedWith } from "../clients/errors.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";

/** Time limit for all answers. It is short, because previews often run without access to the nodes. */
const answerMs = 4_000;

type Access = Pick<RunningCluster, "name" | "talos" | "talosconfig">;

/**
 * An `own` node accepts the credentials in the state, a `foreign` node belongs to another cluster, and an `empty` node
 * has no configuration.
 */
export type Ownership = "own" | "foreign" | "empty" | "unknown";

/** Returns the ownership of each node by its name. Once a node is `own`, the others can be `unknown`. */
export async function ownershipOf(cluster: Access, nodes: readonly NodeAddress[]): Promise<Map<string, Ownership>> {
  const found = new AbortController();
  const signal = AbortSignal.any([found.signal, AbortSignal.timeout(answerMs)]);
  const answers = await ask(cluster, signal, (talosctl) =>
    Promise.all(
      nodes.map(async (node) => {
        const ownership = await ownershipOfNode(node, talosctl);
        if (ownership === "own") found.abort();
        return [node.name, ownership] as const;
      }),
    ),
  );
  return new Map(answers);
}

/**
 * Asks one node. A foreign node and an empty one (in maintenance mode) both present an untrusted certificate, so a
 * second request tells them apart: only the empty one requires no client certificate.
 */
export async function ownershipOfNode(node: NodeAddress, talosctl: Talosctl): Promise<Ownership> {
  const refusal = await talosctl.machineStatus(node).then(() => undefined, messageOf);
  if (refusal === undefined) return "own";
  if (!failedWith(refusal, "untrusted-server")) return "unknown";
  return talosctl.stage(node).then(
    (stage) => (stage === "maintenance" ? "empty" : "unknown"),
    (error) => (failedWith(error, "untrusted-client") ? "foreign" : "unknown"),
  );
}

/** Returns the names of the etcd members that the node at an address reports; empty if it does not answer. */
export async function membersAt(cluster: Access, address: string): Promise<string[]> {
  const members = await ask(cluster, AbortSignal.timeout(answerMs), async (talosctl) => {
    const seen = await observe(() => talosctl.etcdMembers({ name: "the endpoint", address }));
    // Don't fail: nothing answers at the endpoint of a lost cluster, and its repair must stay possible.
    return seen.isKnown ? seen.value : [];
  });
  return members.map(({ hostname }) => hostname);
}

/**
 * Runs `work` with talosctl. Returns an empty list if the tool fails or is missing, because a run that changes no node
 * doesn't need it.
 */
async function ask<T>(cluster: Access, signal: AbortSignal, work: (talosctl: Talosctl) => Promise<T[]>): Promise<T[]> {
  try {
    return await new ClusterTools({ ...cluster, nodes: [] }, signal).use(({ talosctl }) => work(talosctl));
  } catch (error) {
    if (error instanceof ToolError) return [];
    throw error;
  }
}
