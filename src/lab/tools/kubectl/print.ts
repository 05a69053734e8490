/**
 * Tables of kubectl.
 * Source for custom resources, as far as the lab has values for them: github.com/kubernetes-sigs/cluster-api, v1.12.10:
 * api/core/v1beta2/machine_types.go; argoproj/argo-cd, v3.2.3: pkg/apis/application/v1alpha1/types.go;
 * fluxcd/helm-controller 1.3.0: api/v2/helmrelease_types.go, and kustomize-controller and source-controller of the same
 * release.
 */
import { conditionsOf, isReady } from "../../kubernetes/fields.ts";
import type { KubernetesObject, Yaml } from "../../talos/interface.ts";
import { timestamp } from "../../world/clock.ts";
import { table } from "../table.ts";

/** Values of the columns by their header; undefined values are empty. */
type Columns = Record<string, (object: KubernetesObject, age: string) => string | undefined>;

const AGE: Columns[string] = (_object, age) => age;
const readyOf = (object: KubernetesObject): Yaml => conditionsOf(object).find(({ type }) => type === "Ready");
const flux: Columns = { AGE, READY: (object) => readyOf(object)?.status, STATUS: (object) => readyOf(object)?.message };

const columnsByKind: Record<string, Columns> = {
  Node: {
    STATUS: (node) => `${isReady(node) ? "Ready" : "NotReady"}${node.spec?.unschedulable ? ",SchedulingDisabled" : ""}`,
    ROLES: rolesOf,
    AGE,
    VERSION: ({ status }) => status?.nodeInfo?.kubeletVersion,
  },
  Pod: {
    READY: (pod) => (isReady(pod) ? "1/1" : "0/1"),
    STATUS: ({ status }) => status?.phase ?? "Unknown",
    RESTARTS: () => "0",
    AGE,
  },
  // Source: github.com/kubernetes/kubernetes, pkg/printers/internalversion/printers.go (`printEvent`).
  Event: {
    "LAST SEEN": AGE,
    TYPE: ({ type }: Yaml) => type,
    REASON: ({ reason }: Yaml) => reason,
    OBJECT: ({ involvedObject: about }: Yaml) => [about?.kind?.toLowerCase(), about?.name].filter(Boolean).join("/"),
    MESSAGE: ({ message }: Yaml) => message,
  },
  Machine: {
    CLUSTER: ({ spec }) => spec.clusterName,
    "NODE NAME": ({ status }) => status?.nodeRef?.name,
    READY: (machine) => readyOf(machine)?.status,
    PHASE: ({ status }) => status?.phase,
    AGE,
    VERSION: ({ spec }) => spec.version,
  },
  Application: {
    "SYNC STATUS": ({ status }) => status?.sync?.status,
    "HEALTH STATUS": ({ status }) => status?.health?.status,
  },
  GitRepository: { URL: ({ spec }) => spec.url, ...flux },
  HelmRelease: flux,
  Kustomization: flux,
};

const wideColumns: Record<string, Columns> = {
  Node: {
    "INTERNAL-IP": ({ status }) =>
      status?.addresses?.find(({ type }: Yaml) => type === "InternalIP")?.address ?? "<none>",
    "OS-IMAGE": ({ status }) => status?.nodeInfo?.osImage ?? "<unknown>",
  },
  Pod: { IP: () => "<none>", NODE: ({ spec }) => spec?.nodeName ?? "<none>" },
};

/** Formats objects of one kind as a table with kubectl's columns. */
export function printTable(
  objects: KubernetesObject[],
  { nowMs, wide, namespaces }: { nowMs: number; wide: boolean; namespaces: boolean },
): string {
  const kind = objects[0]?.kind ?? "";
  const columns: Columns = {
    ...(namespaces && objects[0]?.metadata.namespace ? { NAMESPACE: ({ metadata }) => metadata.namespace } : {}),
    ...(kind === "Event" ? {} : { NAME: ({ metadata }) => metadata.name }),
    ...(columnsByKind[kind] ?? { AGE }),
    ...(wide ? wideColumns[kind] : {}),
  };
  const rows = objects.map((object) => Object.values(columns).map((cell) => cell(object, ageOf(object, nowMs)) ?? ""));
  return table([Object.keys(columns), ...rows]);
}

function rolesOf({ metadata }: KubernetesObject): string {
  const roles = Object.keys(metadata.labels ?? {}).flatMap((label) => label.split("node-role.kubernetes.io/")[1] ?? []);
  return roles.join(",") || "<none>";
}

/** Returns an object's age in kubectl's short format: `5m`, `3h`, `2d`. */
function ageOf(object: KubernetesObject, nowMs: number): string {
  const created = object.metadata.creationTimestamp;
  if (typeof created !== "string") return "<unknown>";
  const seconds = Math.max(0, Math.round((Date.parse(timestamp(nowMs)) - Date.parse(created)) / 1000));
  if (seconds < 120) return `${seconds}s`;
  if (seconds < 600) return `${Math.floor(seconds / 60)}m${seconds % 60 ? `${seconds % 60}s` : ""}`;
  if (seconds < 10_800) return `${Math.floor(seconds / 60)}m`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3600)}h` : `${Math.floor(seconds / 86_400)}d`;
}

/** Returns `node` or `deployment.apps`. */
export function qualified(object: KubernetesObject): string {
  const [group] = object.apiVersion.includes("/") ? object.apiVersion.split("/") : [];
  return `${object.kind.toLowerCase()}${group ? `.${group}` : ""}`;
}
