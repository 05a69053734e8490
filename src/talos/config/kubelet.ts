/** Labels, annotations and taints that the kubelet sets on its node. */
import { sorted } from "../../model/downstream-names.ts";
import type { ClusterFacts, NodePlan } from "../../model/facts.ts";
import type { MachineDescription } from "../infrastructure.ts";
import { isRestricted } from "../nodes/node-labels.ts";
import type { MachinePatch } from "./types.ts";

/** Annotation with the labels that a worker must not set on itself, as JSON. `up` sets them as an administrator. */
export const restrictedLabelsKey = "orrery/labels";

/**
 * Sets labels, annotations and taints of a node.
 * Kubernetes allows a worker to set its taints only when it joins (admission plug-in NodeRestriction), and rejects
 * later updates, including their labels. Therefore the kubelet of a worker registers its taints, and `up` changes them.
 */
export function nodeObjectPatch(facts: ClusterFacts, node: NodePlan, machine: MachineDescription): MachinePatch {
  const { settings } = node;
  const labels = {
    ...machine.labels,
    "orrery/pool": node.pool,
    ...labelOf("orrery/purpose", facts.purpose),
    ...labelOf("orrery/owner", facts.owner),
    ...settings.labels,
  };
  const annotations = {
    ...(facts.contacts.length > 0 ? { "orrery/contacts": facts.contacts.join(", ") } : {}),
    ...settings.annotations,
  };
  return nodeMetadataPatch(node, labels, annotations);
}

/** Sets the given labels and annotations, and the taints of the node's settings. */
export function nodeMetadataPatch(
  node: Pick<NodePlan, "role" | "settings">,
  labels: Record<string, string>,
  annotations: Record<string, string>,
): MachinePatch {
  const taints = node.settings.taints ?? [];
  const { own = [], restricted = [] } = Object.groupBy(Object.entries(sorted(labels)), ([key]) =>
    node.role === "worker" && isRestricted(key) ? "restricted" : "own",
  );
  const notes = {
    ...annotations,
    ...(restricted.length > 0 && { [restrictedLabelsKey]: JSON.stringify(Object.fromEntries(restricted)) }),
  };
  return {
    machine: {
      nodeLabels: Object.fromEntries(own),
      ...(Object.keys(notes).length > 0 ? { nodeAnnotations: sorted(notes) } : {}),
      ...(taints.length > 0 ? taintsOf(node.role, taints) : {}),
    },
  };
}

function taintsOf(
  role: NodePlan["role"],
  taints: NonNullable<NodePlan["settings"]["taints"]>,
): MachinePatch["machine"] {
  if (role === "worker") return { kubelet: { extraConfig: { registerWithTaints: taints } } };
  const entries = taints.map(({ key, value, effect }) => [key, value ? `${value}:${effect}` : effect]);
  return { nodeTaints: sorted(Object.fromEntries(entries)) };
}

/** Converts free text to a label. Invalid characters become dashes; empty text has no label. */
function labelOf(key: string, text: string): Record<string, string> {
  const value = text
    .replace(/[^A-Za-z0-9_.-]+/g, "-")
    .slice(0, 63)
    .replace(/^[^A-Za-z0-9]+|[^A-Za-z0-9]+$/g, "");
  return value ? { [key]: value } : {};
}
