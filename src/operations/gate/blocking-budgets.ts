/**
 * Finds the disruption budgets that a drain would wait for.
 * Source: github.com/kubernetes/kubernetes, pkg/registry/core/pod/storage/eviction.go.
 */

import { rolloutSetting } from "../../config/rollout.ts";
import type { Kubectl } from "../clients/kubectl.ts";
import { selects } from "../clients/label-selector.ts";
import type { BudgetObject, NamespacedObject, PodObject } from "../clients/objects.ts";
import type { BudgetOutlook } from "../observed/storage/longhorn-drain.ts";
import { OperatorBudgets } from "./operator-budgets.ts";

export interface Budget extends BudgetOutlook {
  /** `<namespace>/<name>`. */
  name: string;
  /** Pods that it keeps from being evicted, in the same format. */
  pods: string[];
  /** Nodes of these pods. */
  nodes: string[];
  /** True if all its pods are healthy, so that waiting for them does not help. */
  isStrict: boolean;
}

/**
 * Returns the budgets that keep a pod from being evicted now: they are exhausted, or the pod has several.
 * @param node @default all nodes
 */
export async function blockingBudgets(kubectl: Kubectl, node?: string): Promise<Budget[]> {
  const list = async <T>(...type: string[]): Promise<T[]> =>
    JSON.parse(await kubectl("get", ...type, "--all-namespaces", "-o", "json")).items ?? [];
  const budgets = await list<BudgetObject>("poddisruptionbudgets");
  if (budgets.length === 0) return [];
  const pods = await list<PodObject>("pods", ...(node ? ["--field-selector", `spec.nodeName=${node}`] : []));
  const covered = pods.filter(needsBudget).map((pod) => ({ pod, own: budgets.filter((each) => covers(each, pod)) }));
  const operators = new OperatorBudgets(kubectl);
  const found = budgets.map(async (budget): Promise<Budget | []> => {
    const { disruptionsAllowed, currentHealthy = 0, expectedPods = 0 } = budget.status ?? {};
    const held = covered.filter(({ own }) => own.includes(budget) && (disruptionsAllowed === 0 || own.length > 1));
    if (!held[0]) return [];
    return {
      name: nameOf(budget),
      pods: held.map(({ pod }) => nameOf(pod)),
      nodes: [...new Set(held.flatMap(({ pod }) => pod.spec?.nodeName ?? []))].sort(),
      isStrict: currentHealthy >= expectedPods,
      ...(await operators.outlookOf(budget, held[0].pod)),
    };
  });
  return (await Promise.all(found)).flat();
}

/** Returns the budgets that would still block a drain after the cordon. @param node @default all nodes */
export async function lastingBudgets(kubectl: Kubectl, node?: string): Promise<Budget[]> {
  return (await blockingBudgets(kubectl, node)).filter(({ isReleased }) => !isReleased);
}

/**
 * Splits budgets into those that protect data, returned as descriptions of the risk, and ordinary budgets that only
 * prevent an outage. Hints must only offer to override the ordinary budgets.
 */
export function splitByProtection(budgets: readonly Budget[]): { protections: string[]; ordinary: Budget[] } {
  return {
    protections: [...new Set(budgets.flatMap(({ protection }) => protection ?? []))],
    ordinary: budgets.filter(({ protection }) => !protection),
  };
}

/** @param patterns of `rollout.overrideBudgets` */
export function isOverridden(budget: string, patterns: readonly string[] = []): boolean {
  return patterns.some((each) => new RegExp(`^${each.replaceAll(".", "\\.").replace(/\*+/g, ".*")}$`).test(budget));
}

export function overrideHint(budgets: readonly Budget[]): string {
  const names = budgets.map(({ name }) => name).join(", ");
  return `to delete the pods instead, add ${names} to ${rolloutSetting("overrideBudgets")}`;
}

/** A drain skips static pods and those of DaemonSets, and the API ignores budgets for pods that do not run. */
function needsBudget({ metadata: { ownerReferences = [], deletionTimestamp }, status }: PodObject): boolean {
  const isSkipped = ownerReferences.some(({ kind }) => kind === "DaemonSet" || kind === "Node");
  return status?.phase === "Running" && !deletionTimestamp && !isSkipped;
}

function covers(budget: BudgetObject, { metadata }: PodObject): boolean {
  return budget.metadata.namespace === metadata.namespace && selects(budget.spec?.selector, metadata.labels);
}

function nameOf({ metadata }: NamespacedObject): string {
  return `${metadata.namespace}/${metadata.name}`;
}
