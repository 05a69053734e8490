/**
 * Disruption budgets, which limit how many pods can be evicted. Source: github.com/kubernetes/kubernetes,
 * pkg/registry/core/pod/storage/eviction.go, pkg/controller/disruption/disruption.go.
 */
import type { KubernetesObject } from "../talos/interface.ts";
import { isReady } from "./fields.ts";
import { selects } from "./label-selector.ts";
import { wantedPods } from "./stateful-sets.ts";

/** Returns the objects of a resource type. */
type List = (resource: string) => KubernetesObject[] | undefined;

/** Returns a budget with the status that its controller reports. */
export function withBudgetStatus(budget: KubernetesObject, list: List): KubernetesObject {
  const { minAvailable, maxUnavailable = 0 } = budget.spec;
  const pods = (list("pods") ?? []).filter((pod) => covers(budget, pod));
  const expectedPods = typeof minAvailable === "number" ? pods.length : wantedPods(pods, list("statefulsets") ?? []);
  const scaled = (value: number | string) =>
    typeof value === "number" ? value : Math.ceil((Number.parseInt(value, 10) * expectedPods) / 100);
  const desiredHealthy =
    minAvailable === undefined ? Math.max(0, expectedPods - scaled(maxUnavailable)) : scaled(minAvailable);
  const currentHealthy = pods.filter(isReady).length;
  const disruptionsAllowed = Math.max(0, currentHealthy - desiredHealthy);
  return { ...budget, status: { expectedPods, desiredHealthy, currentHealthy, disruptionsAllowed } };
}

/** Returns the budgets that the eviction of a pod must respect. */
export function budgetsOf(pod: KubernetesObject, list: List): KubernetesObject[] {
  if (pod.status && pod.status.phase !== "Running") return [];
  return (list("poddisruptionbudgets") ?? []).filter((budget) => covers(budget, pod));
}

/** Returns whether a budget forbids the eviction of a pod now. */
export function violatesBudget(pod: KubernetesObject, list: List): boolean {
  return budgetsOf(pod, list).some((budget) => {
    const { currentHealthy: healthy, desiredHealthy: desired } = withBudgetStatus(budget, list).status;
    return isReady(pod) ? healthy <= desired : healthy < desired || desired === 0;
  });
}

function covers({ metadata, spec }: KubernetesObject, pod: KubernetesObject): boolean {
  return (
    metadata.namespace === pod.metadata.namespace &&
    spec.selector !== undefined &&
    selects(spec.selector, pod.metadata.labels)
  );
}
