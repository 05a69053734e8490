/** Assigns the objects of a cluster to its add-ons. Pure functions. */
import { valueAt } from "../../../config/schema-tree.ts";
import { groupOf } from "../../../model/facts.ts";
import { isOfAddon, originOf } from "../origin.ts";
import { conditionOf } from "./conditions.ts";
import { controllerProblem } from "./controller-status.ts";
import { checksSyncs, isSynced } from "./lists.ts";
import { isNode, isPod, isWorkload, labelOf } from "./readiness.ts";
import type { ExpectedAddon, ExpectedPlatform, ObjectName, SeenObject } from "./types.ts";

export interface Member {
  object: SeenObject;
  addon?: ExpectedAddon;
  /** False for the user's applications. */
  isPlatform: boolean;
}

/**
 * Returns whether a live object is the one that a manifest names.
 * The manifest of a cluster-wide object can have a namespace, which Kubernetes drops.
 */
export function isSame(wanted: ObjectName, { apiVersion, kind, metadata }: ObjectName): boolean {
  const { name, namespace = metadata.namespace } = wanted.metadata;
  if (name !== metadata.name || wanted.kind !== kind) return false;
  return groupOf(wanted.apiVersion) === groupOf(apiVersion) && namespace === (metadata.namespace ?? namespace);
}

/** Returns the objects that the health check judges: those of the add-ons in their order, and then all others. */
export function membersOf(expected: ExpectedPlatform, objects: readonly SeenObject[]): Member[] {
  const current = withoutOldJobs(objects).filter((object) => !isNode(object));
  const named = new Map(current.map((object) => [object, namedAddon(object, expected)]));
  const byLabel = new Map([...named].map(([object, addon]) => [labelOf(object), addon]));
  const byClass = new Map(
    [...named].flatMap(([object, addon]) =>
      addon && classOf(object)?.startsWith(`${addon.name}-`) ? [[classOf(object), addon] as const] : [],
    ),
  );
  const members = current.flatMap((object): Member[] => {
    const addon =
      named.get(object) ??
      byLabel.get(ownerOf(object) ?? "") ??
      addonAround(object, expected) ??
      addonOfSource(object, expected) ??
      byClass.get(classOf(object) ?? "");
    // Count critical workloads in kube-system too, because Talos itself can deploy the CNI, kube-proxy and DNS.
    const isCritical = object.spec?.template?.spec?.priorityClassName?.startsWith("system-") ?? false;
    const isPlatform =
      addon !== undefined || isPod(object) || (isCritical && object.metadata.namespace === "kube-system");
    const isShown =
      !expected.isInstalling &&
      (isWorkload(object) || isOfEngine(object) || (checksSyncs(expected) && isSynced(object)));
    return isPlatform || isShown ? [{ object, addon, isPlatform }] : [];
  });
  const rank = ({ addon }: Member): number => (addon ? expected.addons.indexOf(addon) : expected.addons.length);
  return members.sort((a, b) => rank(a) - rank(b));
}

export function isOfEngine({ apiVersion }: ObjectName): boolean {
  return /^(argoproj\.io|\w+\.toolkit\.fluxcd\.io|config\.projectsveltos\.io)\//.test(apiVersion);
}

function namedAddon(object: SeenObject, { addons, downstream }: ExpectedPlatform): ExpectedAddon | undefined {
  const origin = originOf(object);
  // Chart objects are recognized by their origin, and an add-on's other objects by their names.
  const isOfChart = origin.release !== undefined || origin.application !== undefined;
  return addons.find(
    ({ name, chart, namespace, objects, optional = [], workloads = [] }) =>
      (chart && isOfChart && isOfAddon(origin, { name, namespace }, downstream)) ||
      [objects, optional, workloads].some((list) => list.some((each) => isSame(each, object))),
  );
}

/**
 * Finds an object's add-on by its namespace, if nothing else links them. That applies to a workload that an operator
 * has created, a failed Longhorn volume or backup target, and a Helm hook.
 */
function addonAround(object: SeenObject, { addons, isInstalling }: ExpectedPlatform): ExpectedAddon | undefined {
  const { namespace, annotations } = object.metadata;
  if (/^(Volume|BackupTarget)$/.test(object.kind) && controllerProblem(object))
    return addons.find((addon) => addon.chart && addon.namespace === namespace);
  const isHook = isInstalling && annotations?.["helm.sh/hook"];
  const isOfOperator = isWorkload(object) && ownerOf(object) && !/^(default|kube-system)$/.test(namespace ?? "");
  return isHook || isOfOperator ? addons.findLast((addon) => addon.chart && addon.namespace === namespace) : undefined;
}

/** The chart source of an add-on that Flux delivers has the name and the namespace of its HelmRelease. */
function addonOfSource({ kind, metadata }: SeenObject, { addons }: ExpectedPlatform): ExpectedAddon | undefined {
  if (!/^(Helm|OCI)Repository$/.test(kind)) return undefined;
  const release = labelOf({ kind: "HelmRelease", metadata });
  return addons.find(({ objects }) => objects.some((each) => labelOf(each) === release));
}

/**
 * Returns a workload's priority class and namespace. An operator can create workloads without an owner, which are
 * assigned to an add-on through a priority class that starts with the add-on's name.
 */
function classOf(object: SeenObject): string | undefined {
  const name = isWorkload(object) && object.spec?.template?.spec?.priorityClassName;
  return name ? `${name} ${object.metadata.namespace}` : undefined;
}

function ownerOf({ metadata: { namespace, ownerReferences: [owner] = [] } }: SeenObject): string | undefined {
  return owner && labelOf({ kind: owner.kind, metadata: { name: owner.name, namespace } });
}

/** Drops a Job if a newer one of the same owner has finished, or if its CronJob has since succeeded or is suspended. */
function withoutOldJobs(objects: readonly SeenObject[]): SeenObject[] {
  const newest = new Map<string, string>();
  const suspended = new Set(objects.filter(({ kind, spec }) => kind === "CronJob" && spec?.suspend).map(labelOf));
  for (const each of objects.filter(({ apiVersion }) => apiVersion === "batch/v1")) {
    if (each.kind === "Job" && !["Complete", "Failed"].some((type) => conditionOf(each, type, "True"))) continue;
    const [owner, time = ""] =
      each.kind === "Job"
        ? [ownerOf(each), each.metadata.creationTimestamp]
        : [labelOf(each), each.status?.lastSuccessfulTime];
    if (owner && time > (newest.get(owner) ?? "")) newest.set(owner, time);
  }
  return objects.filter((each) => {
    if (each.kind !== "Job") return true;
    const owner = ownerOf(each) ?? "";
    return !suspended.has(owner) && (each.metadata.creationTimestamp ?? "") >= (newest.get(owner) ?? "");
  });
}

const versionPaths: Record<string, PropertyKey[][]> = {
  Application: [["status", "sync", "revision"]],
  HelmRelease: [
    ["status", "history", 0, "chartVersion"],
    ["spec", "chart", "spec", "version"],
  ],
  ClusterSummary: [["spec", "clusterProfileSpec", "helmCharts", 0, "chartVersion"]],
};

/**
 * Returns an add-on's chart version, from the object of Argo CD, Flux or Sveltos, or else from its workloads' labels.
 */
export function versionOf({ name, chart }: ExpectedAddon, objects: readonly SeenObject[]): string | undefined {
  const prefix = `${chart?.name ?? name}-`;
  const found = [
    ...objects.flatMap((object) => (versionPaths[object.kind] ?? []).map((path) => valueAt(object, path))),
    ...objects
      .flatMap(({ metadata }) => metadata.labels?.["helm.sh/chart"] ?? [])
      .flatMap((label) => (label.startsWith(prefix) ? label.slice(prefix.length).replace("_", "+") : [])),
  ];
  const version = found.map(String).find((text) => /^v?\d+\.\d+\.\d[\w.+-]*$/.test(text));
  // Remove the digest that Flux appends to the version of an OCI chart.
  return chart && version?.replace(/\+[0-9a-f]{12}$/, "");
}
