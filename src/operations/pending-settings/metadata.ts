/**
 * Compares the taints, labels and annotations of a Kubernetes node with its configuration. Talos does not change a key
 * that another client has set first, and only restores a deleted one at its next boot or change.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/k8s/node_apply.go.
 */
import { orrery } from "../../config/command-name.ts";
import { shellWord } from "../../model/shell-word.ts";
import { entriesAt } from "../../talos/config/checks/subject.ts";
import { mainDocumentOf } from "../../talos/config/configuration-diff.ts";
import { settingAt } from "../../talos/config/patches/stack-patches.ts";
import type { NodeObject } from "../clients/objects.ts";
import {
  changeOf,
  describeMetadata,
  type Metadata,
  metadataIn,
  talosTaintsIn,
  union,
} from "../configuration/owned-metadata.ts";
import { foreignText } from "../observed/platform/foreign-text.ts";
import { isDownstream, toolFor } from "./cluster-view.ts";
import type { Finding } from "./finding.ts";

const parts = ["taints", "labels"] as const;
const none = { taints: [], labels: [] };

/** Time that Talos gets to label a new node. It fails until the node is registered, and retries within 90 seconds. */
const firstUpdateMs = 120_000;

export function metadataFindings(stack: string, object: NodeObject, configuration: string): Finding[] {
  const main = mainDocumentOf(configuration);
  const node = object.metadata.name;
  // `up` does not update the taints and labels of a registered downstream node, so the user must restore them all.
  if (isDownstream(stack)) return findingsByHand(stack, object, main, metadataIn(main));
  const { added, removed } = changeOf(object, metadataIn(main));
  const next = (): string => `run \`${orrery(`up ${stack} --refresh`)}\``;
  const ofOrrery = Object.entries({ lacks: added, "still has": removed }).flatMap(([verb, metadata]) =>
    parts.flatMap((kind): Finding | [] => {
      const text = describeMetadata({ ...none, [kind]: metadata[kind] });
      return text ? { node, kind, reason: foreignText().line(`the node ${verb} ${text}`), next } : [];
    }),
  );
  return [...ofOrrery, ...findingsByHand(stack, object, main)];
}

/**
 * Returns the missing taints, labels and annotations that the user must restore with kubectl.
 * @param more taints and labels that `up` does not restore, in addition to those that Talos sets
 */
function findingsByHand(stack: string, object: NodeObject, main: unknown, more: Metadata = none): Finding[] {
  const { name: node, annotations = {} } = object.metadata;
  const labels = entriesAt(main, "machine.nodeLabels").map((label) => label.join("="));
  const { added } = changeOf(object, union({ taints: talosTaintsIn(main), labels }, more));
  const byHand = (verb: string, entries: string[]) => (nodes: readonly string[]) =>
    `run \`${toolFor("kubectl", stack)} ${verb} node ${nodes.join(" ")} ${entries.join(" ")} --overwrite\``;
  const found = parts.flatMap((kind): Finding | [] => {
    const text = describeMetadata({ ...none, [kind]: added[kind] });
    const next = byHand(kind.slice(0, -1), added[kind].map(shellWord));
    return text ? { node, kind, reason: `the node lacks ${text}`, next } : [];
  });
  // Only report the taints. A worker may not change its own taints, so Kubernetes rejects Talos' whole update of the
  // node, including the labels.
  if (added.taints.some((taint) => !more.taints.includes(taint)) && settingAt(main, "machine.type") === "worker")
    return found.slice(0, 1);
  if (awaitsTalos(object, labels, added)) return [];
  // Only the keys are shown, because the values of annotations can be secret.
  const keys = entriesAt(main, "machine.nodeAnnotations").flatMap(([key, value]) =>
    annotations[key] === String(value) ? [] : key,
  );
  if (keys.length === 0) return found;
  const next = byHand(
    "annotate",
    keys.map((key) => `${key}=<value>`),
  );
  return [
    ...found,
    { node, kind: "annotations", reason: `the node lacks the value of the annotation ${keys.join(", ")}`, next },
  ];
}

/** Returns whether a node has just registered, and has none of its labels from Talos yet. */
function awaitsTalos({ metadata }: NodeObject, labels: string[], lacking: Metadata): boolean {
  const isNew = Math.abs(Date.now() - Date.parse(metadata.creationTimestamp)) < firstUpdateMs;
  return isNew && labels.length > 0 && labels.every((label) => lacking.labels.includes(label));
}
