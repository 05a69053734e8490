/**
 * Keeps Kubernetes from using or waiting for nodes that the stack file marks as `offline`. They are cordoned, not
 * deleted, because storage drivers release the volumes of a deleted node, and its kubelet would register it again
 * without a cordon.
 *
 * If a node's kubelet has stopped reporting, the following are removed too, because other programs would wait for the
 * node. The kubelet restores them when it returns:
 * - The label `kubernetes.io/os`, which is the node selector of DaemonSets that tolerate an unreachable node.
 * - The pods of DaemonSets. Even a terminating one uses up `maxUnavailable`, and so stops a rolling update and Helm.
 * - Its addresses and mirror pods, from which `talosctl upgrade-k8s` takes the nodes and their lowest version.
 * Source: github.com/kubernetes/kubernetes, pkg/controller/daemon/update.go (`rollingUpdate`);
 * github.com/siderolabs/talos, v1.14.1: pkg/kubernetes/kubernetes.go (`NodeIPs`) and pkg/cluster/kubernetes/detect.go.
 */

import { observe } from "../../model/observation.ts";
import { tryUntil } from "../../util/wait.ts";
import type { RunningCluster } from "../clients/cluster-description.ts";
import { type Kubectl, listObjects } from "../clients/kubectl.ts";
import type { KubernetesNode } from "../clients/kubernetes-nodes.ts";
import { LiveCluster } from "../clients/live-cluster.ts";
import type { PodObject } from "../clients/objects.ts";
import { Operation, type OperationOptions } from "../clients/operation.ts";
import { lifeOf } from "../observed/liveness/liveness.ts";

const systemLabel = "kubernetes.io/os";
/** Time for the controller of DaemonSets to notice the changed node. */
const controllerSeconds = 10;

/** Returns the offline nodes that {@link SetAside} still has to change. */
export function dueNodes({ offline = [] }: RunningCluster, seen: readonly KubernetesNode[]): KubernetesNode[] {
  return seen
    .filter((node) => offline.some(({ name }) => name === node.name))
    .filter(({ beforeOffline, cordoned, silence }) => !beforeOffline || !cordoned || silence?.hasAddresses);
}

export class SetAside extends Operation<Pick<OperationOptions, "cluster" | "log">> {
  private due?: Promise<KubernetesNode[]>;
  private done?: Promise<void>;

  /**
   * Isolates the offline nodes, once per run. Does nothing while Kubernetes is down, because the run may be the fix.
   * @param beforeChange is called if there are nodes to change, and throws to refuse that. @default nothing
   */
  async run(beforeChange?: () => Promise<void>): Promise<void> {
    const { cluster } = this.options;
    if (!cluster.offline || cluster.isNew) return;
    this.due ??= settledNodes(this.live).then((seen) => dueNodes(cluster, seen));
    const due = await observe(async () => this.due);
    // Don't cache a failure, so that the next call asks again.
    if (!due.isKnown) this.due = undefined;
    const nodes = (due.isKnown && due.value) || [];
    if (nodes.length === 0) return;
    await beforeChange?.();
    this.done ??= this.isolate(nodes);
    return this.done;
  }

  private async isolate(nodes: KubernetesNode[]): Promise<void> {
    for (const node of nodes) {
      await this.live.kubernetes.markOffline(node);
      if (node.silence) await this.hide(node.name, this.live.kubectl);
    }
  }

  /**
   * Removes a silent node's OS label, bound pods and addresses. The addresses go last, because the next run repeats
   * these steps as long as the node has addresses.
   */
  private async hide(node: string, kubectl: Kubectl): Promise<void> {
    await kubectl("label", "node", node, `${systemLabel}-`);
    await tryUntil(() => deleteBoundPods(node, kubectl), controllerSeconds);
    const owners = await deleteBoundPods(node, kubectl);
    if (owners.length > 0) {
      this.options.log(
        `updates of these DaemonSets can wait for the offline node ${node}: ${owners.join(", ")}; ` +
          `give their pods the node selector \`${systemLabel}: linux\`, then delete those on ${node} with --force`,
      );
    }
    const patch = JSON.stringify({ status: { addresses: null } });
    await kubectl("patch", "node", node, "--subresource=status", "--type", "merge", "--patch", patch);
  }
}

/**
 * Deletes a node's DaemonSet pods and mirror pods, and returns the names of their owners. Other pods stay, because they
 * may still be using their volumes.
 */
async function deleteBoundPods(node: string, kubectl: Kubectl): Promise<string[]> {
  const pods = await listObjects<PodObject>(
    kubectl,
    "pods",
    "--all-namespaces",
    "--field-selector",
    `spec.nodeName=${node}`,
  );
  const deletions = pods.map(async ({ metadata: { name, namespace, ownerReferences = [] } }) => {
    const owner = ownerReferences.find(({ kind }) => kind === "DaemonSet" || kind === "Node");
    if (!owner) return [];
    await kubectl("delete", `pod/${name}`, "--namespace", namespace, "--force", "--wait=false", "--ignore-not-found");
    return `${namespace}/${owner.name}`;
  });
  return (await Promise.all(deletions)).flat();
}

/**
 * Returns the offline nodes whose kubelets run, and would undo {@link SetAside}.
 * @throws Error if Kubernetes is down
 */
export async function reportingNodes(cluster: RunningCluster, isPreview: boolean): Promise<string[]> {
  const seen = await settledNodes(new LiveCluster(cluster), isPreview);
  return reportingIn(cluster, seen).map(({ name }) => name);
}

/** Reads the nodes once Kubernetes has noticed offline machines that have just failed. A preview does not wait. */
async function settledNodes(live: LiveCluster, isPreview = false): Promise<KubernetesNode[]> {
  const { cluster, kubernetes } = live;
  const tools = await live.connect();
  const seen = await kubernetes.nodes();
  const reporting = reportingIn(cluster, seen);
  if (isPreview || reporting.length === 0) return seen;
  await lifeOf(reporting, cluster, tools);
  return kubernetes.nodes();
}

function reportingIn({ offline = [] }: RunningCluster, seen: KubernetesNode[]): RunningCluster["nodes"] {
  return offline.filter((node) => seen.some(({ name, silence }) => name === node.name && !silence));
}
