/**
 * Removes the taint that Orrery 1.3 gave to nodes that waited for their upgrade. An interrupted upgrade can have left
 * it. It must not stay, because Rook neither creates nor updates OSDs on a node with any taint that it does not
 * tolerate.
 * Source: github.com/rook/rook, v1.19.8: pkg/operator/k8sutil/node.go (`NodeIsTolerable`).
 */

import pRetry from "p-retry";
import { messageOf } from "../../model/message.ts";
import { errorBehind, type Observation, observe } from "../../model/observation.ts";
import { stopSignal } from "../../util/run-tool.ts";
import { failedWith } from "../clients/errors.ts";
import { outdatedTaint } from "../clients/kubernetes-nodes.ts";
import type { Tools } from "../clients/live-cluster.ts";
import type { NodeObject } from "../clients/objects.ts";

/** Kubelets and controllers change their nodes too, so a write can meet a conflict. */
const attempts = 4;

/** Number of nodes that are changed together. Each change starts `kubectl`. */
const writesAtOnce = 10;

/**
 * Removes the taint from all nodes.
 * @throws Error if a node keeps it. A warning is not enough, because after a successful run, the next `up` would skip
 * the unchanged stack
 */
export async function requireUntainted(tools: Tools): Promise<void> {
  await pRetry(() => (stopSignal()?.aborted ? undefined : removeFromNodes(tools)), {
    retries: attempts - 1,
    minTimeout: 0,
    shouldRetry: ({ error }) => failedWith(error, "conflict"),
  }).catch((error: unknown) => {
    throw new Error(`cannot remove the taint ${outdatedTaint} from the nodes: ${messageOf(error)}; run \`up\` again`);
  });
}

async function removeFromNodes({ kubernetes }: Tools): Promise<void> {
  const changed = (await kubernetes.objects()).flatMap((node) => withoutTaint(node) ?? []);
  const results: Observation<void>[] = [];
  for (let done = 0; done < changed.length; done += writesAtOnce) {
    results.push(
      ...(await Promise.all(
        changed.slice(done, done + writesAtOnce).map((node) => observe(() => kubernetes.saveTaints(node))),
      )),
    );
  }
  const failure = results.find((result) => !result.isKnown);
  if (failure) throw errorBehind(failure);
}

/** Returns undefined if the node needs no change. */
function withoutTaint(node: NodeObject): NodeObject | undefined {
  const { taints = [] } = node.spec ?? {};
  const others = taints.filter(({ key }) => key !== outdatedTaint);
  return others.length === taints.length ? undefined : { ...node, spec: { ...node.spec, taints: others } };
}
