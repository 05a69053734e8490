/**
 * Decides which nodes match the node affinity of a PersistentVolume, whatever its driver. Pure functions.
 * Source: k8s.io/component-helpers, storage/volume/helpers.go (`CheckNodeAffinity`) and scheduling/corev1/nodeaffinity.
 */
import type { Requirement, VolumeObject } from "../../clients/objects.ts";

export const zoneLabel = "topology.kubernetes.io/zone";

type Affinity = NonNullable<NonNullable<VolumeObject["spec"]["nodeAffinity"]>["required"]>;

/** The volume of a PVC that only some nodes can use, although its data can be elsewhere, such as on their host. */
export interface RestrictedVolume {
  /** Its claim as `<namespace>/<name>`. */
  label: string;
  driver: string;
  affinity: Affinity;
}

export interface LabeledNode {
  name: string;
  labels: Readonly<Record<string, string>>;
  /**
   * For a node that has not joined: label keys that a CSI driver may still set, and that count as matching.
   * @default none
   */
  unknownLabels?: readonly string[];
}

/**
 * Returns whether a node matches an affinity. As in Kubernetes, only labels count, so every node meets `matchFields`.
 */
export function canUse(node: LabeledNode, { nodeSelectorTerms = [] }: Affinity): boolean {
  return nodeSelectorTerms.some(
    ({ matchExpressions = [], matchFields = [] }) =>
      matchExpressions.length + matchFields.length > 0 &&
      matchExpressions.every((each) => node.unknownLabels?.includes(each.key) || isMet(each, node.labels[each.key])),
  );
}

function isMet({ operator, values = [] }: Requirement, value: string | undefined): boolean {
  if (value === undefined) return operator === "NotIn" || operator === "DoesNotExist";
  if (operator === "In" || operator === "NotIn") return values.includes(value) === (operator === "In");
  if (operator === "Gt") return Number(value) > Number(values[0]);
  if (operator === "Lt") return Number(value) < Number(values[0]);
  return operator === "Exists";
}

/** Returns the end of "a node ...": `in the zone pve02`, or `with rack=a`. */
export function describePlace({ nodeSelectorTerms = [] }: Affinity): string {
  const terms = nodeSelectorTerms.map(({ matchExpressions = [] }) => matchExpressions);
  const zones = terms.map((term) => term.find(({ key, operator }) => key === zoneLabel && operator === "In")?.values);
  if (zones.every(Boolean)) return `in the zone ${[...new Set(zones.flat())].join(" or ")}`;
  const textOf = ({ key, operator, values = [] }: Requirement): string =>
    operator === "In" ? `${key}=${values.join("|")}` : [key, operator, ...values].join(" ");
  return `with ${terms.map((term) => term.map(textOf).join(" and ")).join(", or ")}`;
}
