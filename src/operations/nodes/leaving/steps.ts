/** The steps of a removal in Kubernetes and on the machine. `../etcd/leave.ts` has those in etcd. */

import { cli } from "../../../config/command-name.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { tryUntil } from "../../../util/wait.ts";
import type { KubernetesNodes } from "../../clients/kubernetes-nodes.ts";
import type { Tools } from "../../clients/live-cluster.ts";
import type { OperationOptions } from "../../clients/operation.ts";
import { type NodeAddress, OtherMachine } from "../../clients/talosctl.ts";
import { uncordonAfter, waitUntilDetached } from "../../gate/drain.ts";
import { type DrainOptions, evictPods } from "../../gate/evict-pods.ts";

type Options = DrainOptions & Pick<OperationOptions, "healthTimeoutSeconds" | "requireReady">;

/**
 * Drains a node. If it is not ready, its pods cannot be evicted.
 * @returns the API if this function has cordoned the node
 */
export async function drainLeaving(
  name: string,
  options: Options,
  { kubernetes }: Tools,
): Promise<KubernetesNodes | undefined> {
  const { drainTimeoutSeconds, requireReady, log } = options;
  let cordonedBy: KubernetesNodes | undefined;
  try {
    const seen = (await kubernetes.nodes()).find((node) => node.name === name);
    if (!seen) return undefined;
    if (!seen.cordoned) {
      await kubernetes.cordon(name);
      cordonedBy = kubernetes;
    }
    if (seen.ready) {
      await evictPods(name, kubernetes, options);
      // Pods can only use their volumes on another node after these are detached.
      await waitUntilDetached(name, kubernetes, drainTimeoutSeconds);
    } else log(`${name} is not ready, so Kubernetes must move its pods`);
  } catch (error) {
    if (requireReady) throw cordonedBy ? await uncordonAfter(error, name, cordonedBy) : error;
    log(`removing ${name} although its pods were not evicted: ${messageOf(error)}`);
  }
  return cordonedBy;
}

/**
 * Deletes the Node object, which Kubernetes keeps without a cloud provider. Retries, because after a control plane node
 * has left etcd, it can take some time until another one takes over the virtual IP.
 */
export async function deleteFromKubernetes(name: string, options: Options, { kubernetes }: Tools): Promise<void> {
  const { healthTimeoutSeconds, requireReady, log } = options;
  const reasons = await tryUntil(() => kubernetes.deleteNode(name), healthTimeoutSeconds);
  if (reasons.length === 0) return;
  if (requireReady) throw new Error(reasons.join("; "));
  log(
    `${name} is still registered in Kubernetes: ${reasons.join("; ")}; run \`${cli("kubectl")} delete node ${name}\``,
  );
}

/**
 * Wipes a machine that is not deleted. A failure is only a warning, because the node has already left.
 * @param options.isDestroyed whether the whole cluster is destroyed, so that the machine is wiped without a check of
 * which node it is. @default false
 */
export async function resetMachine(
  node: NodeAddress,
  { log, isDestroyed }: Options & { isDestroyed?: boolean },
  { talosctl }: Tools,
): Promise<void> {
  const reset = await observe(() =>
    talosctl.reset({ ...node, isUnchecked: isDestroyed }).catch((error: unknown) => {
      if (!(error instanceof OtherMachine)) throw error;
      log(
        `${node.name} was removed but not reset: ${error.problem}; erase its own machine, or it joins again at its next boot`,
      );
    }),
  );
  if (reset.isKnown) return;
  const stage = await observe(() => talosctl.stage(node));
  // An interrupted run, or the upgrade in this run, has already reset the machine.
  if (stage.isKnown && stage.value === "maintenance") return;
  log(
    `${node.name} was removed but not reset: ${reset.reason}; it joins again at its next boot unless you run ` +
      `\`${cli("talosctl")} -n ${node.address} reset --graceful=false --reboot\``,
  );
}
