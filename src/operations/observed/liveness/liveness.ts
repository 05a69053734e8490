/** Checks that a machine has really stopped, before another machine takes its name and address. */

import { type Observation, observe } from "../../../model/observation.ts";
import { waitUntil } from "../../../util/wait.ts";
import type { RunningCluster } from "../../clients/cluster-description.ts";
import { controlPlanesOf } from "../../clients/cluster-nodes.ts";
import { listObjects } from "../../clients/kubectl.ts";
import type { Tools } from "../../clients/live-cluster.ts";
import type { NodeObject } from "../../clients/objects.ts";
import type { NodeAddress } from "../../clients/talosctl.ts";
import { type Answer, answerOf, isFaulty } from "./talos-probe.ts";

/** Whether a machine still runs. Only `gone` permits a destructive step. */
export interface Life {
  /** `gone`: the node's kubelet does not report, and its address is silent or has a machine without a configuration. */
  state: "alive" | "gone" | "unknown";
  /** The evidence, as a clause that names the node. */
  reason: string;
}

type Asking = Pick<Tools, "talosctl" | "kubectl">;
type Cluster = Pick<RunningCluster, "nodes" | "isNew">;
/** Whether each node is ready, for the nodes whose kubelets still send heartbeats to Kubernetes. */
type Kubelets = Observation<ReadonlyMap<string, boolean>>;

/**
 * Time to wait for Kubernetes to notice a lost node. That takes 50 seconds, and longer if the leading controller
 * manager was lost with the node.
 */
const noticedSeconds = 120;

/**
 * Returns for each node, in the given order, whether its machine still runs.
 * @param isPreview skips the wait for Kubernetes, so a node that has just failed counts as alive. @default false
 */
export async function lifeOf(
  nodes: readonly NodeAddress[],
  cluster: Cluster,
  tools: Asking,
  isPreview = false,
): Promise<Life[]> {
  const asked = await Promise.all(
    nodes.map(async (node) => ({ node, answer: await answerOf(node, tools.talosctl, !isPreview) })),
  );
  const quiet = asked.flatMap(({ node, answer }) => (answer.kind === "running" || isFaulty(answer) ? [] : node.name));
  const kubelets = await watchKubelets(quiet, cluster, tools, isPreview ? 0 : noticedSeconds);
  return asked.map(({ node, answer }) => judge(node, answer, kubelets));
}

/** Returns why nodes do not count as gone; undefined if all do. */
export function signsOfLife(lives: readonly Life[]): string | undefined {
  return lives.flatMap(({ state, reason }) => (state === "gone" ? [] : reason)).join(", ") || undefined;
}

function judge({ name, address }: NodeAddress, answer: Answer, kubelets: Kubelets): Life {
  const alive = (reason: string): Life => ({ state: "alive", reason });
  const unknown = (cause: string): Life => ({ state: "unknown", reason: `${name} cannot be checked (${cause})` });
  if (answer.kind === "running") return alive(`${name} answers`);
  if (isFaulty(answer)) return alive(`a machine answers at ${address} with an error (${answer.reason})`);
  if (!kubelets.isKnown) return unknown(kubelets.reason);
  if (kubelets.value.get(name)) return alive(`${name} is ready in Kubernetes`);
  if (kubelets.value.has(name)) return alive(`the kubelet of ${name} reports to Kubernetes`);
  return answer.kind === "unknown" ? unknown(answer.reason) : { state: "gone", reason: `${name} does not answer` };
}

/** Polls until none of the named kubelets reports. */
async function watchKubelets(names: string[], cluster: Cluster, tools: Asking, seconds: number): Promise<Kubelets> {
  const none: Kubelets = { isKnown: true, value: new Map() };
  let found: Kubelets = none;
  if (names.length === 0 || cluster.isNew) return found;
  await waitUntil(async () => {
    const read = await observe(() => readKubelets(tools));
    // Without an etcd quorum no kubelet can report, so stop waiting and assume none does. Recovery must stay possible.
    if (!read.isKnown && !(await hasQuorum(cluster, tools))) {
      if (!found.isKnown) found = none;
      return [];
    }
    found = read;
    return read.isKnown ? names.filter((name) => read.value.has(name)) : names;
  }, seconds);
  return found;
}

/** Checks for an etcd quorum by listing the members, because a member's status can still name a lost leader. */
async function hasQuorum({ nodes }: Cluster, { talosctl }: Asking): Promise<boolean> {
  const lists = controlPlanesOf(nodes).map((node) => talosctl.etcdMembers(node));
  return (await observe(() => Promise.any(lists))).isKnown;
}

/** A kubelet sets `Ready` to true or false. Kubernetes sets it to unknown when the kubelet has stopped. */
async function readKubelets({ kubectl }: Asking): Promise<Map<string, boolean>> {
  const reporting = new Map<string, boolean>();
  for (const { metadata, status } of await listObjects<NodeObject>(kubectl, "nodes")) {
    const ready = status?.conditions?.find(({ type }) => type === "Ready")?.status ?? "Unknown";
    if (ready !== "Unknown") reporting.set(metadata.name, ready === "True");
  }
  return reporting;
}
