/**
 * The labels, annotations and taints of a registered node. Talos only changes those that it owns, and a worker uses the
 * credentials of its kubelet for that.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/k8s/node_apply.go;
 * github.com/kubernetes/kubernetes, v1.36.3: plugin/pkg/admission/noderestriction (`admitNode`).
 */
import { isDeepStrictEqual } from "node:util";
import { controlPlaneTaint } from "../../model/scheduling.ts";
import type { KubernetesObject, RunningNode } from "../talos/interface.ts";
import type { ClusterApi } from "./api.ts";

export type Taint = { key: string; value?: string; effect: string };

type Entries = Record<string, string>;

const ofKubernetes = /^([^/]*\.)?(kubernetes|k8s)\.io\//;
const ofKubelet =
  /^([^/]*\.)?(kubelet|node)\.kubernetes\.io\/|^(topology\.kubernetes\.io\/(zone|region)|kubernetes\.io\/(os|arch|hostname))$/;

/** Converts taints of the machine configuration, in the format `value:effect`. */
export function taintsFrom(entries: Entries): Taint[] {
  return Object.entries(entries).map(([key, text]) => {
    const [value = "", effect] = text.includes(":") ? text.split(":") : ["", text];
    return { key, ...(value ? { value } : {}), effect: effect ?? "NoSchedule" };
  });
}

function entriesOf(taints: readonly Taint[] = []): Entries {
  return Object.fromEntries(taints.map(({ key, value, effect }) => [key, value ? `${value}:${effect}` : effect]));
}

/** Returns the taint of a control plane that only runs system pods. */
export function roleTaints({ rejectsPods }: RunningNode): Entries {
  return rejectsPods ? { [controlPlaneTaint]: "NoSchedule" } : {};
}

/** Changes a stored node as Talos does. Kubernetes rejects the whole change of a worker if a part is forbidden. */
export function applyTalosMetadata(api: ClusterApi, stored: KubernetesObject, node: RunningNode): void {
  const isWorker = node.role === "worker";
  const wanted = {
    labels: { ...(!isWorker && { "node-role.kubernetes.io/control-plane": "" }), ...node.labels },
    annotations: node.annotations ?? {},
    taints: { ...roleTaints(node), ...(node.talosTaints ?? (isWorker ? {} : node.taints)) },
  };
  const attempt = JSON.stringify([node.runningSinceMs, wanted]);
  api.state.talosMetadata ??= {};
  // A stored lab can lack the record.
  const last = api.state.talosMetadata[node.name] ?? {
    attempt: "",
    owned: { labels: Object.keys(wanted.labels), annotations: [], taints: Object.keys(wanted.taints) },
  };
  if (last.attempt === attempt) return;
  const present: Taint[] = stored.spec?.taints ?? [];
  const labels = merged(stored.metadata.labels ?? {}, wanted.labels, last.owned.labels);
  const annotations = merged(stored.metadata.annotations ?? {}, wanted.annotations, last.owned.annotations);
  const taints = merged(entriesOf(present), wanted.taints, last.owned.taints);
  const isForbidden = (key: string): boolean =>
    ofKubernetes.test(key) && !ofKubelet.test(key) && labels.entries[key] !== stored.metadata.labels?.[key];
  const keepsTaints = isDeepStrictEqual(taints.entries, entriesOf(present));
  if (isWorker && (!keepsTaints || [...labels.owned, ...last.owned.labels].some(isForbidden))) return;
  const owned = { labels: labels.owned, annotations: annotations.owned, taints: taints.owned };
  api.state.talosMetadata[node.name] = { attempt, owned };
  stored.metadata.labels = labels.entries;
  if (stored.metadata.annotations || annotations.owned.length > 0) stored.metadata.annotations = annotations.entries;
  if (!keepsTaints) stored.spec = { ...stored.spec, taints: taintsFrom(taints.entries) };
}

/** Talos takes over a key that is missing or already has its value. */
function merged(present: Entries, wanted: Entries, before: string[]): { entries: Entries; owned: string[] } {
  const own = Object.entries(wanted).filter(
    ([key, value]) => before.includes(key) || (present[key] ?? value) === value,
  );
  const kept = Object.entries(present).filter(([key]) => key in wanted || !before.includes(key));
  return { entries: Object.fromEntries([...kept, ...own]), owned: own.map(([key]) => key) };
}

/** Returns the nodes with the taints that the scheduler sees. */
export function withStoredTaints(api: ClusterApi, running: RunningNode[]): RunningNode[] {
  return running.map((node) => {
    const stored = api.state.objects[`Node.//${node.name}`];
    if (!stored) return node;
    applyTalosMetadata(api, stored, node);
    const taints: Taint[] = stored.spec?.taints ?? [];
    return { ...node, taints: entriesOf(taints.filter(({ key }) => !key.startsWith("node.kubernetes.io/"))) };
  });
}
