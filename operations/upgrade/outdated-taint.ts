/**
 * Taints the nodes that wait for their upgrade, so that evicted pods prefer upgraded nodes and move only once. The
 * scheduler still uses a tainted node if no other one fits. Rook ignores the effect of a taint: it neither creates nor
 * updates OSDs on such a node, so the taint must not outlast the upgrade.
 * Source: github.com/rook/rook, v1.19.8: pkg/operator/k8sutil/node.go (`NodeIsTolerable`).
 */
import { messageOf } from "../../facts/message.ts";
import { stopSignal } from "../../machines/tools/run-tool.ts";
import type { Tools } from "../clients/cluster-tools.ts";
import { failedWith } from "../clients/errors.ts";
import { outdatedTaint } from "../clients/kubernetes-nodes.ts";
import type { NodeObject } from "../clients/objects.ts";

/** Kubelets and controllers change their nodes too, so a write can meet a conflict. */
const attempts = 4;

/** Number of nodes that are changed together. Each change starts `kubectl`. */
const writesAtOnce = 10;

/**
 * Gives the taint to these nodes, and removes it from all others. A failure is only reported, because the upgrade is
 * safe without the taint, and every `up` removes one that is left.
 */
export async function taintOnly(names: readonly string[], tools: Tools, log: (message: string) => void): Promise<void> {
  await retryTaints(names, tools).catch((error: unknown) => {
    const result = names.length > 0 ? "pods can move more than once" : "`up` removes it later";
    log(`cannot update the taint ${outdatedTaint} of the nodes: ${messageOf(error)}; ${result}`);
  });
}

/** @throws Error if a node keeps the taint. After a successful run, the next `up` would skip the unchanged stack */
export async function requireUntainted(tools: Tools): Promise<void> {
  await retryTaints([], tools).catch((error: unknown) => {
    throw new Error(`cannot remove the taint ${outdatedTaint} from the nodes: ${messageOf(error)}; run \`up\` again`);
  });
}

async function retryTaints(names: readonly string[], tools: Tools): Promise<void> {
  for (let attempt = 1; !stopSignal()?.aborted; attempt += 1) {
    try {
      return await writeTaints(names, tools);
    } catch (error) {
      if (!failedWith(error, "conflict") || attempt === attempts) throw error;
    }
  }
}

async function writeTaints(names: readonly string[], { kubectl }: Tools): Promise<void> {
  const api = await kubectl();
  const changed = (await api.objects()).flatMap((node) => withTaint(node, names.includes(node.metadata.name)) ?? []);
  const results: PromiseSettledResult<void>[] = [];
  for (let done = 0; done < changed.length; done += writesAtOnce) {
    results.push(
      ...(await Promise.allSettled(changed.slice(done, done + writesAtOnce).map((node) => api.saveTaints(node)))),
    );
  }
  const failure = results.find((result) => result.status === "rejected");
  if (failure) throw failure.reason;
}

/** Returns undefined if the node needs no change. */
function withTaint(node: NodeObject, isOutdated: boolean): NodeObject | undefined {
  const { taints = [] } = node.spec ?? {};
  if (taints.some(({ key }) => key === outdatedTaint) === isOutdated) return undefined;
  const others = taints.filter(({ key }) => key !== outdatedTaint);
  const own = isOutdated ? [{ key: outdatedTaint, effect: "PreferNoSchedule" }] : [];
  return { ...node, spec: { ...node.spec, taints: [...others, ...own] } };
}
