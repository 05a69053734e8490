/**
 * Checks files that are no longer rendered although their objects are still needed: the cluster would delete the
 * objects.
 */

import { posix } from "node:path";
import type { Addon, AddonPlan } from "../../../../addons/addon.ts";
import { allDriverObjects, hasCephDrivers } from "../../../../addons/ceph-drivers.ts";
import { deployedNamespaces } from "../../../../addons/plan/addon-namespaces.ts";
import { shortened } from "../../../../addons/plan/lost-volumes.ts";
import { catalogue } from "../../../../catalogue/index.ts";
import { stackFileCommand } from "../../../../config/command-name.ts";
import { hintedStack } from "../../../../config/hint-context.ts";
import type { ClusterConfig } from "../../../../config/index.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import { annotated } from "../../../../model/annotated.ts";
import type { ClusterFacts } from "../../../../model/facts.ts";
import { idOfObject, isPruneDisabled, placeOf, unpruned } from "../../../../operations/observed/gitops-objects.ts";
import { deletesDelivered } from "../../delivery/from-git.ts";
import { manifestText } from "../../delivery/manifests.ts";
import { isHandedBack, objectsIn } from "../../delivery/rendered-objects.ts";
import { firstLine } from "../../plan/git-repository.ts";

type Files = Readonly<Record<string, string>>;

/**
 * Rejects the deletion of files whose add-ons only Git manages, even if another delivery takes over, because that would
 * uninstall them.
 */
export function deliveryProblem(leaving: Files, addons: readonly AddonPlan[]): string | undefined {
  const wanted = new Set(addons.map(({ name }) => name));
  const lost = Object.values(leaving)
    .flatMap(objectsIn)
    .filter((object) => wanted.has(object.metadata.name) && deletesDelivered(object))
    .map(({ metadata }) => metadata.name);
  if (lost.length === 0) return undefined;
  return `cannot change the delivery of ${lost.join(", ")}, because only Git manages it and would uninstall it; first set repository.takesOver of the engine to false, and run ${stackFileCommand(`up ${hintedStack()} --push`)}`;
}

/**
 * Rejects the move of objects that only Git manages, if Argo CD or Flux would prune them from their old place. Argo CD
 * has one Application for the objects of all add-ons, and Flux has Kustomizations for each add-on.
 */
export function movedObjectsProblem(earlier: Files, addons: readonly AddonPlan[]): string | undefined {
  const planned = addons.flatMap((addon) =>
    [...addon.objectsBefore, ...addon.objects].map((object) => ({ addon, id: idOfObject(object) })),
  );
  // Another add-on with Ceph's drivers takes over those of Rook, and needs their accounts.
  const adopted = new Set(
    addons.some((addon) => addon.name !== "rook-ceph" && hasCephDrivers(addon))
      ? allDriverObjects().map(idOfObject)
      : [],
  );
  const rendered = Object.entries(earlier)
    .filter(([path]) => !path.includes("/downstream/"))
    .flatMap(([path, text]) => objectsIn(text).map((object) => ({ path, object })));
  const pruning = rendered.flatMap(({ object }) =>
    object.kind === "Kustomization" && valueAt(object.spec, ["prune"]) === true ? object : [],
  );
  const lost = rendered.filter(({ path, object }) => {
    const owners = planned.flatMap(({ addon, id }) => (id === idOfObject(object) ? addon : []));
    const isUsedNamespace =
      object.kind === "Namespace" && addons.some(({ namespace }) => namespace.name === object.metadata.name);
    if (owners.length === 0 && !isUsedNamespace && !adopted.has(idOfObject(object))) return false;
    const folder = pruning.find(({ spec }) => valueAt(spec, ["path"]) === `./${posix.dirname(path)}`);
    const former = /^(.+)-(objects|before)$/.exec(folder?.metadata.name ?? "")?.[1];
    if (former !== undefined) {
      const stays = owners.some(({ name, delivery }) => name === former && delivery === "flux");
      return !stays && !isPruneDisabled("flux", object);
    }
    const isPruned = object.metadata.annotations?.["argocd.argoproj.io/sync-options"]?.startsWith("Prune=true,");
    return isPruned && !owners.some(({ delivery }) => delivery === "argocd");
  });
  if (lost.length === 0) return undefined;
  const names = shortened(lost.map(({ object }) => `${object.kind} ${placeOf(object)}`));
  return `cannot move ${names} to another add-on or delivery, because only Git manages it and would delete it; undo that edit, set repository.takesOver of the engine to false, run ${stackFileCommand(`up ${hintedStack()} --push`)}, then repeat the edit`;
}

/**
 * Rejects the deletion of add-ons with data that only Git manages, unless the stack file allows it. The hooks that check
 * volumes do not run when Argo CD or Flux deletes an add-on.
 */
export function removedDataProblem(
  leaving: Files,
  { allowDataLoss }: ClusterConfig,
  facts: ClusterFacts,
): string | undefined {
  const removed = Object.values(leaving)
    .flatMap(objectsIn)
    .filter(deletesDelivered)
    .map(({ metadata }) => metadata.name);
  const lost = catalogue()
    .filter((addon) => removed.includes(addon.name) && !allowDataLoss.includes(addon.name) && hasData(addon, facts))
    .map(({ name }) => name);
  if (lost.length === 0) return undefined;
  return `cannot remove ${lost.join(", ")}, because only Git manages it and would delete its data; enable it again, or permanently delete the data with \`allowDataLoss: [${lost.join(", ")}]\` in the stack file`;
}

/** Returns whether an add-on provides or uses volumes, or defines types with user data. */
function hasData({ volumeDrivers, dataTypes, after = [], needs, settings, example }: Addon, facts: ClusterFacts) {
  const read = settings.safeParse(example ?? {});
  const needed = read.success ? (needs?.(facts, read.data) ?? []).map(({ capability }) => capability) : [];
  return Boolean(volumeDrivers ?? dataTypes) || [...after, ...needed].some((one) => /storage-class/.test(one));
}

/** Rejects another namespace for an add-on, because its engine would install it again, with empty volumes. */
export function movedAddonProblem(before: Files, addons: readonly AddonPlan[]): string | undefined {
  const own = Object.entries(before).filter(([path]) => !path.includes("/downstream/"));
  const rendered = deployedNamespaces(own.flatMap(([, text]) => objectsIn(text)) as never);
  for (const { name, namespace } of addons) {
    const old = rendered.get(name) ?? namespace.name;
    if (old === namespace.name || !catalogue().some((entry) => entry.name === name && entry.movable)) continue;
    return `cannot move ${name} from the namespace ${old} to ${namespace.name}, because its volumes would stay behind; disable it, run ${stackFileCommand(`up ${hintedStack()} --push`)}, then enable it with the new namespace`;
  }
  return undefined;
}

/**
 * Returns files to keep for downstream clusters that Pulumi now applies. Without its file, Argo CD would prune the
 * cluster with all machines. The file disables pruning, and is kept until the user confirms that Pulumi has taken over
 * the cluster.
 * @param takenBack whether `up` has succeeded since
 */
export function filesToKeep(
  leaving: Files,
  clusters: readonly { name: string }[] | undefined,
  takenBack: boolean,
): Files {
  const wanted = ["platform", ...(clusters?.map(({ name }) => name) ?? [])];
  const files = Object.entries(leaving).filter(
    ([path, text]) =>
      wanted.some((name) => path.endsWith(`/downstream/${name}.yaml`)) &&
      !(takenBack && objectsIn(text).every(isHandedBack)),
  );
  return Object.fromEntries(
    files.map(([path, text]) => [
      path,
      firstLine +
        manifestText(objectsIn(text).map((each) => annotated(each, Object.fromEntries(Object.values(unpruned))))),
    ]),
  );
}
