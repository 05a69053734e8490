/** Asks control plane nodes whether they belong to the cluster in Pulumi's state. A missing answer proves nothing. */

import { messageOf } from "../../model/message.ts";
import { observe } from "../../model/observation.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { failedWith, ignoreToolError } from "../clients/errors.ts";
import { LiveCluster, type Tools } from "../clients/live-cluster.ts";
import type { NodeAddress, Talosctl } from "../clients/talosctl.ts";

/** Time limit for all answers. It is short, because previews often run without access to the nodes. */
const answerSeconds = 4;

type Access = Pick<RunningCluster, "name" | "talos" | "talosconfig">;

/**
 * An `own` node accepts the credentials in the state, a `foreign` node belongs to another cluster, and an `empty` node
 * has no configuration.
 */
export type Ownership = "own" | "foreign" | "empty" | "unknown";

/** Returns the ownership of each node by its name. Once a node is `own`, the others can be `unknown`. */
export async function ownershipOf(cluster: Access, nodes: readonly NodeAddress[]): Promise<Map<string, Ownership>> {
  const found = new AbortController();
  const tools = await connect(cluster, found.signal);
  if (!tools) return new Map();
  const answers = await Promise.all(
    nodes.map(async (node) => {
      const ownership = await ownershipOfNode(node, tools.talosctl);
      if (ownership === "own") found.abort();
      return [node.name, ownership] as const;
    }),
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
  const tools = await connect(cluster);
  const seen = tools && (await observe(() => tools.talosctl.etcdMembers({ name: "the endpoint", address })));
  // Don't fail: nothing answers at the endpoint of a lost cluster, and its repair must stay possible.
  return seen?.isKnown ? seen.value.map(({ hostname }) => hostname) : [];
}

/** Returns null if a tool is missing, because a run that changes no node doesn't need it. */
function connect(cluster: Access, signal?: AbortSignal): Promise<Tools | null> {
  const live = new LiveCluster({ ...cluster, nodes: [] }, { signal, seconds: answerSeconds });
  return live.connect().catch(ignoreToolError);
}
