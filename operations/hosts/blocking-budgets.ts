/** Finds the disruption budgets that a drain would wait for. */
import type { Kubectl } from "../clients/kubectl.ts";

interface Selector {
  matchLabels?: Record<string, string>;
  matchExpressions?: { key: string; operator: string; values?: string[] }[];
}

interface Listed {
  metadata: { name: string; namespace: string; labels?: Record<string, string>; ownerReferences?: { kind: string }[] };
  spec?: { selector?: Selector };
  status?: { disruptionsAllowed?: number; phase?: string };
}

/**
 * Returns the budgets that allow no eviction now and cover a pod of a node: `<namespace>/<name>`. This does not predict a
 * failure, because operators such as Longhorn and CloudNativePG release their budgets when a node is cordoned.
 */
export async function blockingBudgets(kubectl: Kubectl, node: string): Promise<string[]> {
  const list = async (...type: string[]): Promise<Listed[]> =>
    JSON.parse(await kubectl("get", ...type, "--all-namespaces", "-o", "json")).items ?? [];
  const exhausted = (await list("poddisruptionbudgets")).filter(({ status }) => status?.disruptionsAllowed === 0);
  if (exhausted.length === 0) return [];
  const evicted = (await list("pods", "--field-selector", `spec.nodeName=${node}`)).filter(
    ({ metadata, status }) =>
      status?.phase === "Running" && !metadata.ownerReferences?.some(({ kind }) => kind === "DaemonSet"),
  );
  return exhausted
    .filter(({ metadata: { namespace }, spec }) =>
      evicted.some(({ metadata }) => metadata.namespace === namespace && selects(spec?.selector, metadata.labels)),
    )
    .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
}

/** An empty selector matches all pods, and a missing one none. */
function selects(selector: Selector | undefined, labels: Record<string, string> = {}): boolean {
  if (!selector) return false;
  const { matchLabels = {}, matchExpressions = [] } = selector;
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, operator, values }) => {
      const isFound = key in labels && (!values?.length || values.includes(labels[key] ?? ""));
      return isFound === (operator === "In" || operator === "Exists");
    })
  );
}
