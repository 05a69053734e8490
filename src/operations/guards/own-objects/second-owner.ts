/**
 * Ensures that a Kubernetes object has one owner: one Pulumi resource, Helm release or add-on. Pulumi's Kubernetes
 * provider adopts an existing object instead of failing, and deletes an object by its name, so deleting one owner would
 * delete an object that the others still need.
 * Source: github.com/pulumi/pulumi-kubernetes, v4.34.2: provider/pkg/await/await.go (`Creation`, `Deletion`).
 */
import { cli } from "../../../config/command-name.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { isBuiltInGroup } from "../../../model/api-groups.ts";
import { groupOf, type KubernetesObject } from "../../../model/facts.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { isOfFamily } from "../../../model/resource-types.ts";
import { nameOf, resourceOf } from "../../../model/urn.ts";
import { releaseContaining } from "../../addons/adopted-objects.ts";
import { idOf } from "../../charts/manifest.ts";
import type { Step } from "../../hooks/guard-hooks.ts";
import { isOfAddon, isOfRelease, originOf } from "../../observed/origin.ts";
import { optionsOf, type PlannedObject, type ProgramObjects } from "./program-objects.ts";
import {
  deletedObjects,
  isContainedIn,
  isPatch,
  isRelease,
  isSameObject,
  labelOf,
  namespaceOf,
  objectIn,
  objectOf,
  placeIn,
  readResourceObject,
  uidOf,
} from "./resource-objects.ts";

/** Facts from Pulumi's state and the current run that {@link creationProblem} needs. */
interface StoredOwners {
  /** Returns false for a resource that only uses its object. */
  isOwner: (urn: string) => boolean;
  /** Names of the deployed add-ons. */
  addons: readonly string[];
  /** Whether the user's resources in the state already have Orrery's hooks, which can refuse their deletion. */
  hasHooks: boolean;
  isPreview: boolean;
}

const handOver = "to take it over, remove it there in an earlier `up`";

interface StoredObject {
  urn: string;
  object: KubernetesObject;
  uid: unknown;
}

/**
 * Returns why one of the user's resources must not be created: its object already has an owner. Also adds the resource
 * to `objects.created`.
 * @throws Error if the cluster does not answer
 */
export async function creationProblem(
  objects: ProgramObjects,
  step: Step,
  owners: StoredOwners,
): Promise<string | undefined> {
  const { provider, retainOnDelete } = optionsOf(step);
  const object = await objectIn(step.type, step.newInputs);
  const others = [...objects.created].filter(([urn]) => urn !== step.urn);
  objects.created.set(step.urn, { provider, object });
  if (!object) return undefined;
  const refusal = (owner: string, hint: string): string => {
    const patch = isRelease(object) ? "give it another name" : `to set only some of its fields, use ${patchOf(object)}`;
    return `cannot create ${labelOf(object)}: ${owner} already has it, and would lose it when either of them is deleted; ${hint}; or ${patch}`;
  };
  const isSame = (other?: KubernetesObject): boolean =>
    other !== undefined && idOf(other, namespaceOf(other)) === idOf(object, namespaceOf(object));

  const [twin] = others.find(([, other]) => other.provider === provider && isSame(other.object)) ?? [];
  if (twin) return refusal(`the resource ${resourceOf(twin)}`, "remove one of the two");
  const ofOrrery = objects.planned.find(
    (each) => !each.isOwn && each.isOwner !== false && objects.hasProvider(each, provider) && isSame(each.object),
  );
  if (ofOrrery) return refusal(titleOfResource(ofOrrery), handOver);

  // An object that does not exist has no owner, whatever the state says. A refresh or a replacement can have removed it.
  const kubeconfig = await objects.kubeconfigOf(provider);
  const live = kubeconfig && (await readResourceObject(kubeconfig, object));
  if (!live || valueAt(live.metadata, ["deletionTimestamp"])) return undefined;
  const stored = (await storedObjects(objects)).filter(({ urn }) => owners.isOwner(urn) && !objects.deleted.has(urn));
  const isOneCluster = await objects.isOnlyProvider(provider);
  const rivals = stored.filter(
    (each) => isSameObject(each.object, live) && (isOneCluster || each.uid === undefined || each.uid === uidOf(live)),
  );
  for (const { urn } of rivals) {
    const isLeaving = urn === step.urn || !objects.planned.some(({ name }) => name === nameOf(urn));
    // Allow a takeover with `retainOnDelete`, because the old resource probably has that option too. If it doesn't, its
    // own hook refuses its deletion.
    if (retainOnDelete && isLeaving && owners.hasHooks) continue;
    if (urn !== step.urn) {
      const alias = `if you have renamed or moved that resource, keep it with an alias: \`aliases: ["${urn}"]\`, or its former name as an alias of its component`;
      return refusal(`the resource ${resourceOf(urn)}`, isLeaving ? alias : "remove one of the two");
    }
    // This resource is being replaced, which is only safe if Pulumi deletes the old object first. A preview learns of
    // that deletion from the old resource's hook, so without hooks it can't tell, and doesn't refuse.
    if (owners.hasHooks || !owners.isPreview)
      return `cannot replace ${labelOf(object)}: the new resource would adopt the object, and the old one would then delete it; set \`deleteBeforeReplace: true\` to recreate it, or revert the change`;
  }
  const releases = [...stored, ...objects.planned].flatMap(({ object }) => object ?? []);
  const chart = await chartWith(objects, kubeconfig, live, releases, owners.addons);
  return chart && refusal(chart, handOver);
}

/**
 * Returns why a resource must not be deleted: another owner still needs its object. Don't call it during a destroy.
 * @param owner of the deleted resource. For `addon`, only the user's resources count as second owners, because add-ons
 * hand objects to each other
 * @param keepsSkipped whether a new resource of the user counts as an owner even if `--target` or `--exclude` skips it
 * @throws Error if the cluster does not answer
 */
export async function deletionProblem(
  objects: ProgramObjects,
  step: Step,
  owner: "user" | "addon",
  keepsSkipped = false,
): Promise<string | undefined> {
  if (owner === "addon" && !objects.hasOwn) return undefined;
  const { provider, retainOnDelete } = optionsOf(step);
  const object = await objectIn(step.type, step.oldOutputs);
  if (!object || retainOnDelete) return undefined;
  // Leave out the resource itself: a replacement can delete the old object before the resource is registered.
  const others = objects.planned
    .filter(({ type, name, urn }) => urn !== undefined || type !== step.type || name !== step.name)
    .filter(({ isOwn }) => isOwn || owner === "user")
    .filter(({ isOwn, exists, urn = "" }) => exists || objects.created.has(urn) || (isOwn && keepsSkipped));
  const isWanted = ({ object: other }: PlannedObject): boolean => other?.metadata.name === object.metadata.name;
  if (owner === "addon" && !isRelease(object) && !others.some(isWanted)) return undefined;
  const kubeconfig = await objects.kubeconfigOf(provider);
  const live = kubeconfig && (await readResourceObject(kubeconfig, object));
  if (!live) return undefined;

  const hint =
    owner === "user"
      ? "to keep the object, put the resource back with `retainOnDelete: true`, run `up`, and then remove it"
      : `to keep the object, remove the resource from Pulumi's state instead: ${cli("pulumi")} state delete '${step.urn}' --target-dependents`;
  const isInCluster = async (other: PlannedObject): Promise<boolean> => {
    if (objects.hasProvider(other, provider)) return true;
    const access = await objects.kubeconfigOf(other.provider);
    return access !== undefined && uidOf(await readResourceObject(access, live)) === uidOf(live);
  };
  const releases = others.flatMap(({ object }) => (object && !isSameObject(object, live) ? object : []));
  // A release that adopts an object overwrites Helm's annotations, so only the manifests show the first owner.
  const neighbors = others.flatMap((each) => (objects.hasProvider(each, provider) && each.object) || []);
  const charted = isRelease(live) ? await chartedObjects(kubeconfig, neighbors.filter(isRelease)) : [];
  for (const deleted of new Set([live, ...(await deletedObjects(kubeconfig, live))])) {
    const start = `cannot delete ${labelOf(live)}: `;
    const what = deleted === live ? "it" : `its ${labelOf(deleted)}`;
    for (const other of others) {
      if (!other.object) continue;
      const isSame = isSameObject(other.object, deleted);
      const isInside = owner === "user" && isContainedIn(other.object, deleted);
      if (!(isSame || isInside) || !(await isInCluster(other))) continue;
      if (isSame) return `${start}${titleOfResource(other)} still has ${what}; ${hint}`;
      return `${start}${labelOf(other.object)} would be deleted with ${what}, but ${titleOfResource(other)} still has that object; ${hint}`;
    }
    const first = charted.find(({ release, object }) => !isSameObject(release, live) && isSameObject(object, deleted));
    if (first) return `${start}the ${labelOf(first.release)} still has ${what}; ${hint}`;
    const isOfItself = isRelease(live) && isOfRelease(originOf(deleted), live.metadata);
    const chart = owner === "user" && !isOfItself && (await chartWith(objects, kubeconfig, deleted, releases));
    if (chart) return `${start}${chart} still has ${what}; ${hint}`;
  }
  return undefined;
}

/** Returns the objects in the deployed manifests of Helm releases. */
async function chartedObjects(
  kubeconfig: KubeconfigText,
  releases: readonly KubernetesObject[],
): Promise<{ release: KubernetesObject; object: KubernetesObject }[]> {
  const all = releases.map(async (release) => {
    const items = ((await readResourceObject(kubeconfig, release))?.items ?? []) as KubernetesObject[];
    return items.map((object) => ({ release, object }));
  });
  return (await Promise.all(all)).flat();
}

/**
 * Returns the add-on or the Helm release of this stack whose chart contains a live object.
 * @param candidates objects of resources, of which only the Helm releases count
 */
export async function chartWith(
  objects: ProgramObjects,
  kubeconfig: KubeconfigText,
  live: KubernetesObject,
  candidates: readonly KubernetesObject[],
  deployedAddons: readonly string[] = [],
): Promise<string | undefined> {
  const origin = originOf(live);
  if (origin.kind === "user" || isRelease(live)) return undefined;
  const addons = [...(await objects.plan.promise).addons, ...deployedAddons.map((name) => ({ name }))];
  const addon = addons.find((each) => isOfAddon(origin, each));
  const release = candidates.find((each) => isRelease(each) && isOfRelease(origin, each.metadata));
  const owner = addon ? `the add-on ${addon.name}` : release && `the ${labelOf(release)}`;
  // Confirm that the release's manifest has the object: Helm's annotations outlast the revision that has set them, and
  // controllers copy them.
  return owner && (!origin.release || (await releaseContaining(live, kubeconfig))) ? owner : undefined;
}

export async function storedObjects({ state }: ProgramObjects): Promise<StoredObject[]> {
  return [...(await state)].flatMap(({ urn, type, outputs }) => {
    const object = isOfFamily(type, "kubernetes") && !isPatch(type, outputs) && objectOf(type, placeIn(type, outputs));
    return object ? { urn, object, uid: uidOf(outputs) } : [];
  });
}

function titleOfResource({ type, name, isOwn }: PlannedObject): string {
  return `${isOwn ? "the" : "Orrery's"} resource ${type.split(":").at(-1)} ${name}`;
}

function patchOf({ kind, apiVersion }: KubernetesObject): string {
  return `a patch resource (${isBuiltInGroup(groupOf(apiVersion)) ? kind : "CustomResource"}Patch)`;
}
