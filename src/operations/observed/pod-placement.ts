/**
 * Explains why a pod's node selector, affinity or tolerations fit no node. Resource requests are ignored. Pure
 * functions.
 * Source: k8s.io/component-helpers, scheduling/corev1 (`nodeaffinity`, `FindMatchingUntoleratedTaint`).
 */
import { keepsPodsAway } from "../../model/scheduling.ts";
import type { Requirement, Taint } from "../clients/objects.ts";
import { canUse, describePlace, type LabeledNode } from "./storage/volume-affinity.ts";

type Terms = Parameters<typeof canUse>[1];
type Toleration = Partial<Taint> & { operator?: string };

/** The fields of a pod that select its node. */
export interface PodPlacement {
  nodeSelector?: Record<string, unknown> | null;
  affinity?: { nodeAffinity?: { requiredDuringSchedulingIgnoredDuringExecution?: Terms } };
  tolerations?: readonly Toleration[] | null;
}

export interface TaintedNode extends LabeledNode {
  taints: readonly Taint[];
}

/** Taints of a node that is starting, cordoned or down. They are temporary, and the node is reported separately. */
const passing = /^node\.(cloudprovider\.)?kubernetes\.io\//;

/** Returns why a pod fits none of the nodes, and the way out; undefined if it fits one. */
export function placementProblem(
  { nodeSelector, affinity, tolerations }: PodPlacement,
  nodes: readonly TaintedNode[],
): { reason: string; hint: string } | undefined {
  if (nodes.length === 0) return undefined;
  const selected = Object.entries(nodeSelector ?? {}).map(
    ([key, value]): Requirement => ({ key, operator: "In", values: [String(value)] }),
  );
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [{}];
  // Unlike for a volume, `matchFields` counts for a pod. Its only field is the node's name, treated here as a label.
  const nodeSelectorTerms = required.map((term) => ({
    matchExpressions: [...selected, ...(term.matchExpressions ?? []), ...(term.matchFields ?? [])],
  }));
  const selectsAll = nodeSelectorTerms.every((term) => term.matchExpressions.length === 0);
  const withName = (node: TaintedNode): LabeledNode => ({
    ...node,
    labels: { ...node.labels, "metadata.name": node.name },
  });
  const matching = nodes.filter((node) => selectsAll || canUse(withName(node), { nodeSelectorTerms }));
  if (matching.length === 0) {
    return {
      reason: `its pods need a node ${describePlace({ nodeSelectorTerms })}, and there is none`,
      hint: "set these `labels` for a pool or a node, or change the pods' selector",
    };
  }
  const blocking = matching.map(({ taints }) =>
    taints.find(
      (taint) =>
        keepsPodsAway(taint) && !passing.test(taint.key) && !tolerations?.some((each) => tolerates(each, taint)),
    ),
  );
  if (blocking.includes(undefined)) return undefined;
  const keys = [...new Set(blocking.map((taint) => taint?.key))];
  return {
    reason: `each node that its pods select has a taint that they don't tolerate (${keys.join(", ")})`,
    hint: "add a toleration to the pods, or remove the taint",
  };
}

function tolerates({ key, operator, value = "", effect }: Toleration, taint: Taint): boolean {
  if ((effect && effect !== taint.effect) || (key && key !== taint.key)) return false;
  return operator === "Exists" || value === (taint.value ?? "");
}
