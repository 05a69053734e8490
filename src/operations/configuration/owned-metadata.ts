/**
 * Compares a node's taints and labels with its machine configuration. This covers those that a kubelet can only set
 * when it registers, so Orrery must apply later edits. An annotation on the node (the record) lists the entries that
 * Orrery has set, so that it never removes anyone else's. Pure functions.
 * Source: github.com/kubernetes/kubernetes, v1.36.3: plugin/pkg/admission/noderestriction (`admitNode`) and
 * pkg/kubelet/kubelet_node_status.go (`tryRegisterWithAPIServer`).
 */
import { restrictedLabelsKey } from "../../talos/config/kubelet.ts";
import { listAt, settingAt } from "../../talos/config/patches/stack-patches.ts";
import { type NodePatch, ownedMark } from "../clients/kubernetes-nodes.ts";
import type { NodeObject, PodObject, Taint } from "../clients/objects.ts";

/**
 * The taints and labels of a node.
 * Both lists are sorted, in the notation of `kubectl`: `key=value:effect` and `key=value`.
 */
export interface Metadata {
  taints: string[];
  labels: string[];
}

interface OwnedRecord extends Metadata {
  /** True from an edit of the node's configuration until the node has its taints and labels. @default false */
  isDue?: true;
}

/** The differences between a node and its configuration. */
export type MetadataChange = Record<"added" | "removed", Metadata>;

/**
 * Matches startup taints, which Orrery must not add again. A controller removes them when a new node is ready for pods,
 * as Cilium does with `node.cilium.io/agent-not-ready`.
 */
const startupTaint = /(not-?ready|uninitialized|unregistered)$|startup|^readiness\.k8s\.io\//i;

/**
 * Returns the taints and labels with which a configuration registers its node.
 * @param main the main document of a machine configuration, or a patch of it
 */
export function metadataIn(main: unknown): Metadata {
  const flag = (name: string): string[] | undefined =>
    settingAt(main, ["machine", "kubelet", "extraArgs", name])?.toString().split(",").filter(Boolean);
  const taints =
    flag("register-with-taints")?.map(parseTaint) ??
    listAt<Taint>(main, "machine.kubelet.extraConfig.registerWithTaints");
  const restricted = parsed<Record<string, string>>(
    settingAt(main, ["machine", "nodeAnnotations", restrictedLabelsKey]),
  );
  const labels = [...(flag("node-labels") ?? []).map(parseLabel), ...Object.entries(restricted ?? {})];
  return {
    taints: taints.flatMap((taint) => (startupTaint.test(taint.key) ? [] : taintText(taint))).sort(),
    labels: labels.map((label) => label.join("=")).sort(),
  };
}

/** Returns the taints that Talos sets itself. Only a control plane is allowed to. */
export function talosTaintsIn(main: unknown): string[] {
  return Object.entries(settingAt(main, "machine.nodeTaints") ?? {}).map(([key, text]) =>
    taintText(parseTaint(String(text).includes(":") ? `${key}=${text}` : `${key}:${text}`)),
  );
}

export function recordOn({ metadata }: NodeObject): OwnedRecord | undefined {
  const { taints, labels, isDue } = parsed<OwnedRecord>(metadata.annotations?.[ownedMark]) ?? {};
  return Array.isArray(taints) && Array.isArray(labels) ? { taints, labels, ...(isDue && { isDue }) } : undefined;
}

/** Returns the value of the annotation; undefined if a node needs none. */
export function recordText(record: OwnedRecord): string | undefined {
  return isEmpty(record) && !record.isDue ? undefined : JSON.stringify(record);
}

export function isEmpty({ taints, labels }: Metadata): boolean {
  return taints.length + labels.length === 0;
}

export function union(a: Metadata, b: Metadata = a): Metadata {
  return {
    taints: [...new Set([...a.taints, ...b.taints])].sort(),
    labels: [...new Set([...a.labels, ...b.labels])].sort(),
  };
}

/**
 * Returns the taints and labels to add to a node, and those to remove. An entry is only removed if it still has the
 * value that Orrery set.
 * @param owned @default the record on the node
 */
export function changeOf(
  node: NodeObject,
  wanted: Metadata,
  owned: Metadata | undefined = recordOn(node),
): MetadataChange {
  const present = presentOn(node);
  const added = (part: keyof Metadata): string[] => wanted[part].filter((each) => !present[part].includes(each));
  const removed = (part: keyof Metadata): string[] =>
    present[part].filter((each) => owned?.[part].includes(each) && !wanted[part].includes(each));
  return {
    added: { taints: added("taints"), labels: added("labels") },
    removed: { taints: removed("taints"), labels: removed("labels") },
  };
}

function presentOn({ metadata, spec }: NodeObject): Metadata {
  const labels = Object.entries(metadata.labels ?? {}).map((label) => label.join("="));
  return { taints: (spec?.taints ?? []).map(taintText), labels };
}

/** Returns the patch that gives a node its taints and labels, together with their record. */
export function patchFor(node: NodeObject, wanted: Metadata): NodePatch {
  const { added, removed } = changeOf(node, wanted);
  const taints = added.taints.map(parseTaint);
  // Kubernetes allows one taint for each key and effect.
  const kept = (node.spec?.taints ?? []).filter(
    (old) =>
      !removed.taints.includes(taintText(old)) &&
      !taints.some(({ key, effect }) => key === old.key && effect === old.effect),
  );
  const labels = [...removed.labels.map((label) => [parseLabel(label)[0], null]), ...added.labels.map(parseLabel)];
  return {
    metadata: { labels: Object.fromEntries(labels), annotations: { [ownedMark]: recordText(wanted) ?? null } },
    ...(added.taints.length + removed.taints.length > 0 && { spec: { taints: [...kept, ...taints] } }),
  };
}

/** Returns a text such as `the taint gpu:NoSchedule and the labels a=1, b=2`; empty if there is none. */
export function describeMetadata({ taints, labels }: Metadata): string {
  return Object.entries({ taint: taints, label: labels })
    .flatMap(([noun, all]) => (all.length === 0 ? [] : `the ${noun}${all.length > 1 ? "s" : ""} ${all.join(", ")}`))
    .join(" and ");
}

/**
 * Returns the pods that new taints evict, as `<namespace>/<name>`. A static pod keeps running.
 * Source: github.com/kubernetes/kubernetes, v1.36.3: pkg/controller/tainteviction (`processPodOnNode`).
 */
export function evictedBy(taints: readonly string[], pods: readonly PodObject[]): string[] {
  const stays = ({ spec }: PodObject, taint: Taint): boolean => {
    const { tolerations = [] } = spec ?? {};
    const first = tolerations.find(
      ({ key, operator, value = "", effect }) =>
        (!effect || effect === taint.effect) &&
        (!key || key === taint.key) &&
        (operator === "Exists" || value === (taint.value ?? "")),
    );
    return first !== undefined && first.tolerationSeconds === undefined;
  };
  return pods
    .filter(({ metadata }) => !metadata.ownerReferences?.some(({ kind }) => kind === "Node"))
    .filter((pod) => taints.filter(evicts).some((taint) => !stays(pod, parseTaint(taint))))
    .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
}

export function evicts(taint: string): boolean {
  return taint.endsWith(":NoExecute");
}

function taintText({ key, value, effect }: Taint): string {
  return `${key}${value ? `=${value}` : ""}:${effect}`;
}

function parseTaint(text: string): Taint {
  const [label = "", effect = "NoSchedule"] = text.split(":");
  const [key, value] = parseLabel(label);
  return { key, ...(value ? { value } : {}), effect };
}

function parseLabel(text: string): [key: string, value: string] {
  const [key = "", value = ""] = text.trim().split("=");
  return [key, value];
}

/** Parses an annotation as JSON. Returns undefined if it is invalid, because any client can change it. */
function parsed<T>(text: unknown): T | undefined {
  try {
    return JSON.parse(String(text)) ?? undefined;
  } catch {
    return undefined;
  }
}
