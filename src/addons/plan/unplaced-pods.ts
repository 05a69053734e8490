/** Warns about the pods of an add-on that fit no node of the stack file. */
import { z } from "zod";
import { isObject } from "../../config/is-object.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { controlPlaneTaint, podsOnControlPlanes } from "../../model/scheduling.ts";
import { type PodPlacement, placementProblem, type TaintedNode } from "../../operations/observed/pod-placement.ts";
import type { ClusterFacts, KubernetesObject, Values } from "../addon.ts";

type Nodes = Pick<ClusterFacts, "nodes" | "podsOnControlPlanes" | "clusterApi">;

const hostLabel = "kubernetes.io/hostname";

const requirements = z.array(
  z.object({ key: z.string(), operator: z.string(), values: z.array(z.string()).optional() }),
);
const terms = z.object({
  nodeSelectorTerms: z.array(
    z.object({ matchExpressions: requirements.optional(), matchFields: requirements.optional() }),
  ),
});
const placementSchema = z.object({
  nodeSelector: z.record(z.string(), z.string()).nullish(),
  affinity: z
    .object({ nodeAffinity: z.object({ requiredDuringSchedulingIgnoredDuringExecution: terms.optional() }).optional() })
    .optional(),
  tolerations: z.array(z.record(z.string(), z.unknown())).nullish(),
});

/**
 * Returns a warning for each workload or node selector that matches no node. A label that the stack file sets on no
 * node is ignored, because another tool can set it; `status` reports such pods.
 * @param values chart values of the stack file
 */
export function unplacedPods(facts: Nodes, values: Values, objects: readonly KubernetesObject[]): string[] {
  // Downstream clusters are not checked, because their pools can be empty and Cluster API names their nodes.
  if (facts.clusterApi) return [];
  return [...selectorsIn(values, "values"), ...podsIn(objects)].flatMap(([subject, pod]) => {
    const problem = placementProblem(pod, nodesOf(facts, keysOf(pod)));
    return problem ? `${subject} fits no node: ${problem.reason}; ${problem.hint}` : [];
  });
}

/**
 * Returns the node selectors in chart values, as pods that tolerate every taint, because the chart can add tolerations.
 */
function selectorsIn(values: unknown, path: string): [string, PodPlacement][] {
  if (!isObject(values) || values.enabled === false) return [];
  return Object.entries(values).flatMap(([key, value]): [string, PodPlacement][] =>
    key === "nodeSelector" && isObject(value)
      ? [[`\`${path}.${key}\``, { nodeSelector: withoutNull(value), tolerations: [{ operator: "Exists" }] }]]
      : selectorsIn(value, `${path}.${key}`),
  );
}

/** Removes the keys that are null, as Helm does. */
function withoutNull(selector: Values): Values {
  return Object.fromEntries(Object.entries(selector).filter(([, value]) => value !== null));
}

function podsIn(objects: readonly KubernetesObject[]): [string, PodPlacement][] {
  return objects.flatMap((object): [string, PodPlacement][] => {
    const pod = valueAt(object, ["spec", "template", "spec"]);
    const runs = object.apiVersion === "apps/v1" && valueAt(object, ["spec", "replicas"]) !== 0;
    return runs && isObject(pod) && isWellFormed(pod) ? [[`${object.kind} ${object.metadata.name}`, pod]] : [];
  });
}

/** A manifest with wrong field types is skipped here, because the API server rejects it anyway. */
function isWellFormed(pod: Values): boolean {
  return placementSchema.safeParse(pod).success;
}

function keysOf({ nodeSelector, affinity }: PodPlacement): string[] {
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  const required = terms.flatMap(({ matchExpressions = [] }) => matchExpressions.map(({ key }) => key));
  return [...Object.keys(nodeSelector ?? {}), ...required];
}

function nodesOf(facts: Nodes, keys: readonly string[]): TaintedNode[] {
  const isReserved = !podsOnControlPlanes(facts.podsOnControlPlanes, facts.nodes);
  const nodes = facts.nodes.map(({ name, role, settings: { labels = {}, taints = [] } }) => ({
    name,
    labels: { [hostLabel]: name, ...labels } as Record<string, string>,
    taints: [
      ...taints,
      ...(role === "controlplane" && isReserved ? [{ key: controlPlaneTaint, effect: "NoSchedule" }] : []),
    ],
  }));
  const unknownLabels = keys.filter((key) => nodes.every(({ labels }) => labels[key] === undefined));
  return nodes.map((node) => ({ ...node, unknownLabels }));
}
