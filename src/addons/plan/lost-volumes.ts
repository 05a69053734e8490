/**
 * Determines which volumes a deletion loses, and whether the stack file allows it.
 * Volumes with the reclaim policy `Retain` count like all others.
 */

import { settingsPlace } from "../../config/command-name.ts";
import { type ClusterConfig, either, type Problem, problemIf, suggestion } from "../../config/index.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { groupOf, type KubernetesObject } from "../../model/facts.ts";
import { truncateList } from "../../model/truncate-list.ts";
import type { Volume } from "../../operations/observed/storage/claimed-volumes.ts";
import { providerKinds } from "../../operations/references/rules.ts";
import type { Addon, AddonPlan } from "../addon.ts";
import { deliveries, deliveryNamed } from "../delivery/delivery.ts";
import { addonOfResource } from "../delivery/object-names.ts";
import { builtInNamespaces } from "./own-addons.ts";

/** A resource that Pulumi is about to delete. */
export interface Deletion {
  /** Name of the resource in the program: `sol-minio`. */
  resource: string;
  /** Name of the object or the Helm release. */
  name: string;
  /** @default the cluster as a whole */
  namespace?: string | undefined;
  /** Absent for a Helm release. */
  kind?: string | undefined;
  /** API group of the kind; empty for the core group. */
  group?: string;
  /** @default the add-on in the name of the resource */
  addon?: string;
}

export interface Context {
  /** Prefix of the resources' names: the cluster's name. */
  cluster: string;
  addons: readonly AddonPlan[];
  catalogue: readonly Addon[];
  allowDataLoss: readonly string[];
  /** Returns whether a namespace outlives its add-ons, because the stack does not own it. @default none does */
  isKept?: (namespace: string) => boolean;
}

export interface DeletionRisk {
  /** Name of the deleted thing: `add-on minio`. */
  subject: string;
  /**
   * Whether the program still has the add-on, so that the deletion is one step of a replacement, or of destroying the
   * cluster.
   */
  isPlanned: boolean;
  isAllowed: boolean;
  hint: string;
  isLost: (volume: Volume) => boolean;
  deletedTypes: readonly string[];
}

/** Returns what the deletion of a resource means for the data; undefined if no volume can be lost. */
export function deletionRiskOf(deletion: Deletion, context: Context): DeletionRisk | undefined {
  const { cluster, catalogue, addons } = context;
  // Add-ons that the stack file defines are only in the plan.
  const own = addons.filter(({ name }) => !catalogue.some((entry) => entry.name === name));
  const owner = deletion.addon ?? addonOfResource(cluster, deletion.resource, deletion);
  const all = [...catalogue, ...own.map(({ name, namespace }) => ({ name, namespace }) as Addon)];
  const addon = all.find(({ name }) => name === owner);
  if (!addon) return namespaceThreat(deletion, context);
  if (!isRemovedNamespace(deletion, addon, context)) return addonThreat(deletion, addon, context);
  const risk = namespaceThreat(deletion, context);
  return risk && { ...risk, isAllowed: risk.isAllowed || context.allowDataLoss.includes(addon.name) };
}

/** Returns whether the deletion is of a Namespace that an add-on had among its objects, and that none has now. */
function isRemovedNamespace({ kind, name }: Deletion, addon: Addon, { addons }: Context): boolean {
  if (kind !== "Namespace" || name === addon.namespace.name) return false;
  const objects = addons.flatMap((each) => [...each.objectsBefore, ...each.objects]);
  return !objects.some((object) => object.kind === kind && object.metadata.name === name);
}

/** Returns the risk of deleting a namespace, or a Secret in a namespace that is deleted next. */
function namespaceThreat(deletion: Deletion, context: Context): DeletionRisk | undefined {
  const { addons, catalogue, allowDataLoss } = context;
  const namespace = deletion.kind === "Namespace" ? deletion.name : deletion.namespace;
  const isPlanned = addons.some((addon) => addon.namespace.name === namespace);
  const isKept = isPlanned || builtInNamespaces.includes(namespace ?? "") || context.isKept?.(namespace ?? "");
  if (isKept && deletion.kind !== "Namespace") return deletion.kind === "Secret" ? undefined : unknownThreat(deletion);
  const removed = isPlanned ? [] : catalogue.filter((addon) => addon.namespace.name === namespace);
  return {
    subject: `namespace ${namespace}`,
    isPlanned,
    isAllowed: removed.some(({ name }) => allowDataLoss.includes(name)),
    hint: removed.length > 0 ? hintFor(removed) : partialDeletionHint,
    isLost: ({ isBound, claim }) => isBound && claim.namespace === namespace,
    deletedTypes: [],
  };
}

/**
 * Returns the risk of deleting an object or chart in a namespace that stays, such as a part of a custom add-on that the
 * stack file no longer defines.
 */
function unknownThreat({ kind, group, name, namespace }: Deletion): DeletionRisk {
  const isChart = deliveries().some(({ chartKind }) => chartKind === kind);
  return {
    subject: `${kind ?? "chart"} ${name}`,
    isPlanned: false,
    isAllowed: false,
    hint: partialDeletionHint,
    isLost: (volume) =>
      volume.isBound &&
      // The Argo CD, Flux or Sveltos object that installs a chart is not in the chart's namespace.
      (isChart
        ? volume.release === name && (kind !== undefined || volume.claim.namespace === namespace)
        : volume.claim.namespace === namespace && belongsTo(volume, { kind, group, name })),
    deletedTypes: [],
  };
}

/** Returns whether the given object is the volume's PVC, or owns that PVC. */
function belongsTo(
  { claim, owner }: Volume,
  { kind, group, name }: Pick<Deletion, "kind" | "group" | "name">,
): boolean {
  if (kind === "PersistentVolumeClaim") return claim.name === name;
  return owner !== undefined && owner.kind === kind && owner.group === group && owner.name === name;
}

function addonThreat(deletion: Deletion, addon: Addon, context: Context): DeletionRisk | undefined {
  const { addons, allowDataLoss } = context;
  if (addon.keptBy !== undefined) {
    // With `keptBy`, the chart stays installed when the add-on is disabled, but its `manifests` are deleted.
    const canOwnClaims = /^(PersistentVolumeClaim|StatefulSet|Cluster)$/.test(deletion.kind ?? "");
    return canOwnClaims ? unknownThreat(deletion) : undefined;
  }
  const planned = addons.find(({ name }) => name === addon.name);
  const subject = `add-on ${addon.name}`;
  if (!planned) {
    return {
      subject,
      isPlanned: false,
      isAllowed: allowDataLoss.includes(addon.name),
      hint: hintFor([addon]),
      isLost: (volume) =>
        isLostWithAddon(volume, addon, context) ||
        (volume.isBound && volume.claim.namespace === deletion.namespace && belongsTo(volume, deletion)),
      deletedTypes: addon.dataTypes ?? [],
    };
  }
  return {
    subject: `${deletion.kind ? `${deletion.kind} ${deletion.name}` : "chart"} of ${subject}`,
    isPlanned: true,
    isAllowed: false,
    hint: partialDeletionHint,
    isLost: (volume) => isLostWithPart(volume, deletion, planned),
    deletedTypes: [],
  };
}

/**
 * Returns whether removing an add-on loses a volume: through its CSI driver, its chart, its namespace (unless that
 * stays), or a custom resource of the add-on that owns the PVC.
 */
function isLostWithAddon(
  { driver, claim, isBound, release, owner }: Volume,
  addon: Addon,
  { addons, isKept }: Context,
) {
  if (addon.volumeDrivers?.includes(driver)) return true;
  if (!isBound) return false;
  const { name, podSecurity } = addon.namespace;
  const isNamespaceDeleted =
    podSecurity !== undefined && !isKept?.(name) && !addons.some(({ namespace }) => namespace.name === name);
  return (
    (claim.namespace === name && (isNamespaceDeleted || release === addon.name)) ||
    Object.keys(addon.definitions ?? {}).some((apiVersion) => groupOf(apiVersion) === owner?.group)
  );
}

/** Returns whether a volume is lost when one resource of an add-on is deleted or replaced, while the add-on stays. */
function isLostWithPart(volume: Volume, deletion: Deletion, addon: AddonPlan): boolean {
  const { claim, isBound, release } = volume;
  const { kind, namespace = addon.namespace.name } = deletion;
  if (!isBound) return false;
  // Only the resource of the planned delivery uninstalls the chart. If the add-on has moved to another delivery,
  // deleting the old resource leaves the chart installed.
  if (kind === deliveryNamed(addon.delivery).chartKind)
    return claim.namespace === addon.namespace.name && release === addon.name;
  return claim.namespace === namespace && belongsTo(volume, deletion);
}

/** Entry in `allowDataLoss` for a downstream cluster with its machines. */
export function downstreamData(cluster: string): string {
  return `downstream/${cluster}`;
}

/** Entry in `allowDataLoss` for an object that an upgrade of a chart deletes: `minio/persistentvolumeclaim/minio`. */
export function chartData(addon: string, { kind, metadata }: KubernetesObject, cluster?: string): string {
  return [...(cluster ? [downstreamData(cluster)] : []), addon, kind.toLowerCase(), metadata.name].join("/");
}

/** Entry in `allowDataLoss` for an object of a Helm release in the user's program: `release/shop/statefulset/db`. */
export function releaseData(release: string, object: KubernetesObject): string {
  return `release/${chartData(release, object)}`;
}

/** The steps that delete the data. They are the last resort, so a message must first offer a way that keeps it. */
export const claimDeletionSteps = "back up what you need, delete the claims with kubectl, then run `up` again";

export const partialDeletionHint: string = `revert the change to keep the data, or ${claimDeletionSteps}`;

function hintFor(removed: readonly Addon[]): string {
  const names = removed.map(({ name }) => name).join(" or ");
  const [{ name = "" } = {}] = removed;
  return `enable ${names} again, or permanently delete the data with \`allowDataLoss: [${name}]\` in ${settingsPlace()}`;
}

/**
 * Checks the entries of `allowDataLoss`. Enabled add-ons must not be listed, because a later mistake would then delete
 * their data.
 */
export function allowDataLossProblems(
  config: Pick<ClusterConfig, "allowDataLoss" | "downstream">,
  enabled: readonly Addon[],
  catalogue: readonly Addon[],
): Problem[] {
  const { allowDataLoss, downstream } = config;
  const known = catalogue.map((addon) => addon.name);
  const clusters = Object.keys(downstream?.clusters ?? {}).map(downstreamData);
  return allowDataLoss.flatMap((name, index): Problem[] => {
    const at = { path: `allowDataLoss[${index}]`, value: name };
    if (clusters.includes(name)) {
      const message = "is a downstream cluster of this cluster, which must not be deleted";
      return [{ ...at, message, hint: "remove it from the list, or remove the cluster below downstream.clusters" }];
    }
    if (name === "network.router" || name === "downstream.network.router") {
      const message = "is still set, so its configuration must not be deleted";
      return problemIf(valueAt(config, name.split(".")), { ...at, message, hint: "remove it from the list" });
    }
    // Entries for removed downstream clusters and for the disks of nodes are accepted here. The plan of the machines
    // checks the disks.
    if (name.startsWith(downstreamData("")) || /^[^/]+\/(scsi\d+|volumes)$/.test(name)) return [];
    // Entries for the Helm releases of the user's program are accepted, because those are only known once the program
    // runs.
    if (/^release\/[^/]+\/[a-z\d]+\/[^/]+$/.test(name)) return [];
    const [, addon = "", kind] = /^([^/]+)\/([a-z\d]+)\/[^/]+$/.exec(name) ?? [];
    // An entry for a Cluster API provider is accepted with any add-on name, because the custom add-on that had the
    // object can be gone from the stack file.
    if (known.includes(addon) || providerKinds.some((each) => each.toLowerCase() === kind)) return [];
    if (!known.includes(name)) {
      const hint = suggestion(name, known);
      return [{ ...at, message: "is not an add-on", ...(hint ? { hint } : { allowed: either(known) }) }];
    }
    return problemIf(
      enabled.some((addon) => addon.name === name),
      {
        ...at,
        message: "is an add-on of this cluster, whose data must not be deleted",
        allowed: "add-ons that were removed",
        hint: `remove it from the list, or remove the add-on with \`${name}: false\` below addons`,
      },
    );
  });
}

/** Returns lost volumes as the end of a sentence: `4 claims would lose their volumes: minio/export-minio-0, ...`. */
export function describeLoss(volumes: readonly Pick<Volume, "claim">[]): string {
  const names = volumes.map(({ claim }) => `${claim.namespace}/${claim.name}`);
  const subject =
    names.length === 1 ? "1 claim would lose its volume" : `${names.length} claims would lose their volumes`;
  return `${subject}: ${shortened(names)}`;
}

/** Returns deleted objects as the end of a sentence: `all volumesnapshots would be deleted: shop/monday, shop/tuesday`. */
export function describeObjects(type: string, names: readonly string[]): string {
  return `all ${type.split(".")[0]} would be deleted: ${shortened(names)}`;
}

export function shortened(names: readonly string[]): string {
  return truncateList(names.toSorted(), 5, { keep: 4 }).join(", ");
}
