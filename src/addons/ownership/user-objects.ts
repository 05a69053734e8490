/**
 * Finds the user's objects in a namespace that the stack is about to delete. The result is the same before and after
 * the add-ons in that namespace are uninstalled. PVCs are ignored here, because the guard against data loss checks
 * them.
 */

import { catalogue } from "../../catalogue/index.ts";
import { cli } from "../../config/command-name.ts";
import { isProvider } from "../../model/field-managers.ts";
import { idOfObject } from "../../operations/observed/gitops-objects.ts";
import type { NamespaceContents } from "../../operations/observed/namespace-contents.ts";
import { isOfAddon, isOfRelease, originOf } from "../../operations/observed/origin.ts";
import { type ChartPlace, chartsOf, type LiveObject, managersOf } from "../../operations/observed/owner-inventory.ts";
import { shortened } from "../plan/lost-volumes.ts";
import { releaseId, type StoredObjects, storedIds } from "./footprints.ts";

const workloadKinds = ["CronJob", "DaemonSet", "Deployment", "StatefulSet"];

/**
 * Objects that are never the user's. Kubernetes creates the first two in each namespace, and `render` writes the last.
 */
const standardObjects = ["ConfigMap kube-root-ca.crt", "ServiceAccount default", "ConfigMap rendered-cluster"];

/** Keys that encrypt an add-on's data. They leave the state before their namespace does, but stay in the cluster. */
const retainedKeys = ["Secret openbao-unseal", "Secret zitadel-masterkey"];

interface OwnParts {
  /** IDs of the objects and Helm releases in the state. */
  ids: ReadonlySet<string>;
  deliverers: readonly LiveObject[];
  /** Names of the stack's add-ons. */
  addons: readonly string[];
  /** The entries of `addons` whose chart is not known to be in another namespace. */
  local: readonly string[];
}

/**
 * Returns why a namespace must not be deleted, with a hint; undefined if it has no objects of the user.
 * @param urn of the namespace
 * @param stored from the state before this run
 */
export function namespaceDeletionProblem(
  cluster: string,
  urn: string,
  contents: NamespaceContents,
  stored: StoredObjects,
): string | undefined {
  const { namespace } = contents;
  const found = userObjectsIn(contents, stored);
  const recreated = recreationOf(contents);
  if (found.length === 0 && !recreated) return undefined;
  // A namespace with another resource name comes from an add-on's `manifests`, to which `keepNamespace` does not apply.
  const keep = urn.endsWith(`::${cluster}-namespace-${namespace}`)
    ? "restore its add-on with `keepNamespace: true`, run `up`, and then remove the add-on"
    : `run ${cli("pulumi")} state delete '${urn}' --target-dependents`;
  if (recreated) return `cannot delete namespace ${namespace}: ${recreated}; to keep it, ${keep}`;
  return `cannot delete namespace ${namespace}: it has objects that no add-on has created: ${shortened(found)}; delete them, or keep the namespace: ${keep}`;
}

/**
 * Returns why a namespace in the state is no longer the stack's; undefined if it is. It relies on the field managers,
 * because a refresh copies the UID and the labels of a recreated namespace into the state.
 */
export function recreationOf({ live, deliverers }: NamespaceContents): string | undefined {
  if (!live) return undefined;
  const { kind, tool } = originOf(live, deliverers);
  if (kind === "orrery" || managersOf(live).some(isProvider)) return undefined;
  return tool && `${tool} has created or replaced it, and not this stack`;
}

/** Returns names such as `Deployment player`. A Helm release stands for its objects. */
export function userObjectsIn({ namespace, objects, deliverers }: NamespaceContents, stored: StoredObjects): string[] {
  const ids = storedIds(stored);
  const rendered = deliverers.filter((each) => originOf(each, deliverers).kind === "orrery");
  // Collect the add-ons' names from several sources, because after a failed run the state can have the namespace
  // without its add-on.
  const addons = [
    ...stored.addons,
    ...[...ids].flatMap((id) => (id.startsWith(`${namespace}/`) ? id.slice(namespace.length + 1) : [])),
    ...rendered.flatMap(({ metadata: { name } }) => [name, name.replace(/-(objects|before)$/, "")]),
    ...objects.filter(isInterruptedInstallation).flatMap((record) => originOf(record).release?.name ?? []),
    ...catalogue().flatMap(({ name }) => (name === namespace ? name : [])),
  ];
  const charts = [...stored.outputs, ...rendered].flatMap((each): Partial<ChartPlace>[] =>
    each.apiVersion ? chartsOf(each as LiveObject) : [each as Partial<ChartPlace>],
  );
  const local = addons.filter((name) => {
    const places = charts.filter((chart) => chart.name === name);
    return places.length === 0 || places.some((chart) => chart.namespace === namespace);
  });
  const names = objects
    .filter((object) => !isIgnored(object) && isOfUser(object, { ids, deliverers, addons, local }))
    .map((object) => {
      const { release } = originOf(object);
      return release ? `Helm release ${releaseId(release)}` : titleOf(object);
    });
  return [...new Set(names)].sort();
}

/**
 * Returns whether an object needs no check of its own: it is derived from another object, is being deleted, or is a
 * Helm hook, a PVC or a standard object.
 */
function isIgnored(object: LiveObject): boolean {
  const { deletionTimestamp, annotations = {} } = object.metadata;
  return (
    originOf(object).isDerived ||
    deletionTimestamp !== undefined ||
    "helm.sh/hook" in annotations ||
    object.kind === "PersistentVolumeClaim" ||
    standardObjects.includes(titleOf(object))
  );
}

/** Returns whether an object belongs to none of the stack's add-ons, judging by its labels and field managers. */
function isOfUser(object: LiveObject, { ids, deliverers, addons, local }: OwnParts): boolean {
  const origin = originOf(object, deliverers);
  if (ids.has(idOfObject(object)) || origin.kind === "orrery") return false;
  const { namespace, labels = {} } = object.metadata;
  if (origin.release)
    return !ids.has(releaseId(origin.release)) && !local.some((name) => isOfRelease(origin, { name, namespace }));
  if (origin.kind !== "user" && origin.kind !== "controller")
    return !addons.some((name) => isOfAddon(origin, { name }));

  const isAddon = (text = ""): boolean => addons.some((name) => `${text.toLowerCase()}-`.startsWith(`${name}-`));
  // The jobs of some charts create Secrets with kubectl. Their labels show that they belong to an add-on.
  if (isAddon(labels["app.kubernetes.io/managed-by"])) return false;
  if (local.includes(labels["app.kubernetes.io/instance"] ?? "")) return false;
  if (origin.tool) return true;
  // Ignore the controller manager, because it writes the status of all workloads, including the user's.
  const managers = managersOf(object).filter((manager) => manager !== "kube-controller-manager");
  // Detects another Pulumi program: the field manager of its server-side apply has a suffix, unlike that of Pulumi's
  // Helm releases.
  const isApplied = managers.some((manager) => manager.startsWith("pulumi-kubernetes-"));
  if (isApplied && !retainedKeys.includes(titleOf(object))) return true;
  // Of the remaining objects, only workloads count as the user's, because controllers leave many Secrets and custom
  // objects without an owner, but few workloads.
  const isController = (manager: string): boolean => isAddon(manager) || /manager|operator|controller/.test(manager);
  const isHelper = isAddon(object.metadata.name) || object.metadata.name.endsWith("-manager");
  return workloadKinds.includes(object.kind) && !isHelper && !managers.some(isController);
}

function isInterruptedInstallation(record: LiveObject): boolean {
  return record.metadata.labels?.status === "pending-install" && managersOf(record).some(isProvider);
}

function titleOf({ kind, metadata }: LiveObject): string {
  return `${kind} ${metadata.name}`;
}
