/**
 * Drains a node for all operations. Talos' own drain, in an upgrade before 1.13 or a shutdown, comes later and finds no
 * pods.
 * Source: github.com/kubernetes/kubectl, v0.37.0: pkg/drain/drain.go (`evictPods` evicts all pods at the same time, and
 * reports each one that is left).
 */

import { rolloutSetting } from "../../config/rollout.ts";
import { observe } from "../../model/observation.ts";
import { ToolError } from "../../util/run-tool.ts";
import type { KubernetesNodes } from "../clients/kubernetes-nodes.ts";
import type { OperationOptions } from "../clients/operation.ts";
import { BlockedDrainError } from "../health/gate-errors.ts";
import { type Budget, blockingBudgets, isOverridden, overrideHint, splitByProtection } from "./blocking-budgets.ts";

export type DrainOptions = Pick<OperationOptions, "drainTimeoutSeconds" | "overrideBudgets" | "log">;

/** Time for an operator to release a strict budget after the cordon, in seconds. */
const releaseSeconds = 30;

/** A drain that disruption budgets have stopped. */
interface Blockage {
  error: ToolError;
  /** Pods that were not evicted: `<namespace>/<name>`. */
  pods: string[];
  budgets: Budget[];
  /** True if only these budgets keep pods on the node. */
  isOnlyCause: boolean;
}

/**
 * Drains a node. Pods whose budgets are listed in `rollout.overrideBudgets` are deleted instead, but only if that
 * completes the drain. They go last, because other pods can need them for their volumes.
 * @throws ToolError if pods are left
 */
export async function evictPods(node: string, api: KubernetesNodes, options: DrainOptions): Promise<void> {
  const { drainTimeoutSeconds: timeout, overrideBudgets = [] } = options;
  const isListed = ({ name }: Budget) => isOverridden(name, overrideBudgets);
  const canDelete = ({ isOnlyCause, budgets }: Blockage) => isOnlyCause && budgets.every(isListed);
  const isExpected = overrideBudgets.length > 0 && (await blockingBudgets(api.kubectl, node)).some(isListed);
  // If an overridden budget is in the way, try a short drain first. Its errors are ignored, because the full drain
  // below reports them.
  const first = isExpected ? await observe(() => tryDrain(node, api, Math.min(releaseSeconds, timeout))) : undefined;
  const early = first?.isKnown ? first.value : undefined;
  const isFinal = early && canDelete(early) && early.budgets.every(({ isStrict }) => isStrict);
  const blockage = isFinal ? early : await tryDrain(node, api, timeout);
  if (!blockage) return;
  if (!canDelete(blockage)) throw refusal(node, blockage, options);
  await deletePods(blockage.pods, node, api, options);
}

export async function deletePods(
  pods: string[],
  node: string,
  api: KubernetesNodes,
  options: DrainOptions,
): Promise<void> {
  options.log(
    `deleting ${pods.join(", ")} on ${node} without an eviction, as ${rolloutSetting("overrideBudgets")} allows`,
  );
  await Promise.all(pods.map((pod) => api.deletePod(pod, options.drainTimeoutSeconds)));
}

async function tryDrain(node: string, api: KubernetesNodes, seconds: number): Promise<Blockage | undefined> {
  try {
    await api.drain(node, seconds);
    return undefined;
  } catch (error) {
    if (!(error instanceof ToolError)) throw error;
    const stderr = error.answer?.stderr ?? "";
    const failures = [...stderr.matchAll(/error when evicting pods\/"([^"]+)" -n "([^"]+)": /g)];
    const left = [...new Set(failures.map(([, name, namespace]) => `${namespace}/${name}`))];
    const found = left.length > 0 ? await observe(() => blockingBudgets(api.kubectl, node)) : undefined;
    if (!found?.isKnown) throw error;
    const budgets = found.value.filter((budget) => budget.pods.some((pod) => left.includes(pod)));
    if (budgets.length === 0) throw error;
    const pods = left.filter((pod) => budgets.some((budget) => budget.pods.includes(pod)));
    const isOnlyCause = pods.length === left.length && !stderr.includes("error when waiting for pod");
    return { error, pods, budgets, isOnlyCause };
  }
}

/** Returns an error that names the blocking budgets, because kubectl's last line only reports the timeout. */
function refusal(node: string, { error, pods, budgets }: Blockage, options: DrainOptions): ToolError {
  const kept = budgets.filter(({ name }) => !isOverridden(name, options.overrideBudgets));
  if (kept.length === 0) return error;
  const { protections, ordinary } = splitByProtection(kept);
  if (ordinary.length === 0) {
    const text = `kubectl drain ${node} failed after ${options.drainTimeoutSeconds} seconds, because ${protections.join(", and ")}`;
    return new BlockedDrainError(text, error.answer);
  }
  const held = pods.filter((pod) => ordinary.some((budget) => budget.pods.includes(pod)));
  const shared = held.filter((pod) => budgets.filter((budget) => budget.pods.includes(pod)).length > 1);
  const cause =
    shared.length > 0
      ? `, because Kubernetes evicts no pod with several disruption budgets: ${shared.join(", ")}; keep one budget for each pod`
      : ` after ${options.drainTimeoutSeconds} seconds, because evicting ${held.join(", ")} would violate a disruption ` +
        "budget; make sure that all other pods of the workload are ready, or add replicas";
  return new BlockedDrainError(
    [`kubectl drain ${node} failed${cause}`, overrideHint(ordinary), ...protections].join("; "),
    error.answer,
  );
}
