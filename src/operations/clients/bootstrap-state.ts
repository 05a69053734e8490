/** Asks control planes whether they belong to an etcd cluster. */
import { observe } from "../../model/observation.ts";
import type { Unmet } from "../../util/wait.ts";
import { controlPlanesOf } from "./cluster-nodes.ts";
import type { Tools } from "./live-cluster.ts";
import { unmetBy } from "./progress.ts";
import type { NodeAddress, Talosctl } from "./talosctl.ts";

type EtcdState = "has-cluster" | "empty" | "not-ready";

export async function etcdState<Node extends NodeAddress>(
  talosctl: Talosctl,
  node: Node,
): Promise<{ node: Node; state: EtcdState; reason: Unmet }> {
  try {
    const service = await talosctl.etcdService(node);
    if (service === "Running") return { node, state: "has-cluster", reason: "" };
    // Also check the disk: before etcd starts, its service is `Preparing` whether or not the node has data.
    if (service === "Preparing" && !(await talosctl.hasEtcdData(node))) return { node, state: "empty", reason: "" };
    return { node, state: "not-ready", reason: `its etcd service is in state ${service}` };
  } catch (error) {
    return { node, state: "not-ready", reason: unmetBy(error) };
  }
}

/**
 * Combines the etcd states of all control planes: `has-cluster` if any has a cluster, `empty` if all are empty, and
 * `not-ready` otherwise.
 */
export async function bootstrapState(controlPlanes: NodeAddress[], talosctl: Talosctl): Promise<EtcdState> {
  const states = await Promise.all(controlPlanes.map((node) => etcdState(talosctl, node)));
  if (states.some(({ state }) => state === "has-cluster")) return "has-cluster";
  return states.every(({ state }) => state === "empty") ? "empty" : "not-ready";
}

/** Returns whether an interrupted first `up` has left nodes without a cluster, so there is nothing to protect. */
export async function isUnbootstrapped(tools: Pick<Tools, "cluster" | "talosctl">): Promise<boolean> {
  const { cluster, talosctl } = tools;
  const isEmpty = async (node: NodeAddress) => {
    if ((await bootstrapState([node], talosctl)) === "empty") return true;
    const stage = await observe(() => talosctl.stage(node));
    return stage.isKnown && ["maintenance", "installing"].includes(stage.value);
  };
  return (await Promise.all(controlPlanesOf(cluster.nodes).map(isEmpty))).every(Boolean);
}
