/**
 * Git can still contain objects that were removed from the stack file. An engine would recreate objects that Pulumi
 * deletes, and overwrite those of another delivery. Therefore nothing is moved or deleted while Git still contains it.
 */

import type { AddonPlan, DeliveryName } from "../../../addons/addon.ts";
import { isAddonResource, type PlatformHookArgs } from "../../../addons/delivery/deletion-hook.ts";
import type { AddonHooks } from "../../../addons/delivery/delivery-hooks.ts";
import { objectId, ownedByGit } from "../../../addons/delivery/engine-objects.ts";
import { releaseIn } from "../../../addons/delivery/release-inputs.ts";
import { namespacesOf } from "../../../addons/plan/namespaces.ts";
import { stackFileCommand } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import type { KubeconfigText } from "../../../model/kubeconfig.ts";
import { types as resourceTypes } from "../../../model/resource-types.ts";
import { allowed, refusedIf } from "../../../model/verdict.ts";
import { engineTypes } from "../../../operations/clients/custom-objects.ts";
import { type Guard, guardHook, readOnce, type Step } from "../../../operations/hooks/guard-hooks.ts";
import {
  type GitReader,
  type ObjectIdentity,
  placeOf,
  readerWith,
} from "../../../operations/observed/gitops-objects.ts";
import { engineNames, enginesWithGit, gitReaders, liveObjects } from "../operations/git-readers.ts";
import { applicationTypes, deletedWithRootApplicationProblem, deletedWithRootProblem } from "./deleted-with-root.ts";
import { fluxNamespaceName } from "./flux.ts";
import { deletesDelivered } from "./from-git.ts";
import { repositoryFolders } from "./repository-folders.ts";

const engineObjects: Partial<Record<DeliveryName, (name: string) => ObjectIdentity>> = {
  argocd: (name) => ({
    apiVersion: "argoproj.io/v1alpha1",
    kind: "Application",
    metadata: { name, namespace: "argocd" },
  }),
  flux: (name) => ({
    apiVersion: "helm.toolkit.fluxcd.io/v2",
    kind: "HelmRelease",
    metadata: { name, namespace: fluxNamespaceName },
  }),
  sveltos: (name) => ({ apiVersion: "config.projectsveltos.io/v1beta1", kind: "ClusterProfile", metadata: { name } }),
};

/** Resource without which an engine no longer applies Git, after the name of the cluster. */
const applyingGit = { argocd: "argocd", flux: "flux-kustomization-flux-system" } as const;

/** Creates hooks that reject changes which an engine would revert from Git. During preview, they log a warning. */
export function gitHooks(
  name: string,
  { cluster, addons, kubeconfig, deployed }: PlatformHookArgs,
  provided: readonly string[] = [],
): AddonHooks {
  const engines = enginesWithGit([...addons, { provides: provided }]);
  const removed = (["argocd", "flux"] as const).filter(
    (engine) =>
      deployed.has(`${name}-${applyingGit[engine]}`) &&
      !addons.some((addon) => addon.name === engine && addon.objects.length > 0),
  );
  const readers = readOnce(kubeconfig, (config) => gitReaders(config, engines));
  const removedProblem = readOnce(kubeconfig, (config) => removedEnginesProblem(removed, config));
  const guard =
    (problemOf: (step: Step) => Promise<string | undefined>): Guard =>
    async (step) => {
      if (deployed.isDestroyed) return allowed;
      return refusedIf((removed.length > 0 ? await removedProblem(step) : undefined) ?? (await problemOf(step)));
    };
  const planned = new Set(
    [
      ...namespacesOf(addons).map(({ name }) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })),
      ...addons.flatMap(({ objectsBefore, objects }) => [...objectsBefore, ...objects]),
      ...ownedByGit(addons),
    ].map(objectId),
  );
  // Runs before a delivery installs an add-on's chart, and checks that no other delivery installs it from Git.
  const bring = guard(async (step) =>
    installProblem(cluster, addons, releaseIn(step.newInputs).name, (await readers(step)) ?? []),
  );
  const remove = guard(async (step) => {
    const object = step.oldInputs as ObjectIdentity;
    // The object is being replaced, is deleted with its cluster, or belongs to Git from now on. For an add-on that
    // moves, the new delivery has already reported the problem.
    if (planned.has(objectId(object)) || isInstalledByPulumi(object, addons)) return undefined;
    return deletionProblem(cluster, addons, object, (await readers(step)) ?? []);
  });
  deployed.preflight?.beforeDeletions(async (step) => {
    const hasHook =
      isAddonResource(step) && step.type !== resourceTypes.helmRelease && step.oldInputs?.kind !== "Secret";
    return hasHook ? remove(step) : allowed;
  });
  return {
    bring: guardHook("left-in-git", `${name}-others-in-git`, bring, "preflight"),
    remove: guardHook("left-in-git", `${name}-left-in-git`, remove),
  };
}

/**
 * Returns why engines cannot be removed; undefined if they can. Without the object that applies Git's folder, or when it
 * is installed again, an engine deletes the add-ons that only Git manages.
 */
async function removedEnginesProblem(
  engines: readonly GitReader["engine"][],
  kubeconfig: KubeconfigText,
): Promise<string | undefined> {
  const readers = await gitReaders(kubeconfig, engines);
  const types = [engineTypes.argocd, engineTypes.flux];
  const objects = await liveObjects(kubeconfig, "cannot read which add-ons only Git manages", types);
  const lost = objects.filter((object) => deletesDelivered(object) && readerWith(object, readers));
  if (lost.length === 0) {
    const ofArgoCd = engines.includes("argocd") ? deletedWithRootApplicationProblem(objects) : undefined;
    if (ofArgoCd || !engines.includes("flux")) return ofArgoCd;
    return deletedWithRootProblem(
      await liveObjects(kubeconfig, "cannot read what Flux would delete", applicationTypes),
    );
  }
  const names = lost.map(({ metadata }) => metadata.name).sort();
  return `cannot remove ${engines.map((engine) => engineNames[engine]).join(" and ")} or its repository, because only Git manages ${names.join(", ")}, which would be deleted: restore both and set settings.repository.takesOver to false, and run ${stackFileCommand(`up ${hintedStack()} --push`)}; then remove it. In your own Applications, delete the finalizers`;
}

/** Returns why an add-on cannot be installed now, because another delivery installs it from Git. */
export function installProblem(
  cluster: string,
  addons: readonly AddonPlan[],
  name: string,
  readers: readonly GitReader[],
): string | undefined {
  const addon = addons.find((each) => each.name === name);
  if (!addon) return undefined;
  for (const [delivery, engineObject] of Object.entries(engineObjects)) {
    const object = engineObject(name);
    const reader = readerWith(object, readers);
    if (delivery === addon.delivery || !reader) continue;
    const engine = engineNames[reader.engine];
    const place = `${object.kind} ${placeOf(object)}`;
    const has = `${name} is still in Git as the ${place}, which the ${reader.name} applies`;
    if (addons.some(({ provides }) => provides.includes(`git:${delivery}`))) {
      return `${has}. Deleting its file would delete the add-on, which only Git manages: first set settings.repository.takesOver of ${delivery} to false, and run ${stackFileCommand(`up ${hintedStack(cluster)} --push`)}; then set delivery to ${addon.delivery}`;
    }
    return `${has}, so ${engine} would install it as well: ${hint(cluster, fileOf(cluster, addons, delivery, name), engine)}`;
  }
  return undefined;
}

/**
 * Returns why an object cannot be deleted now, because an engine would recreate it; undefined if it can.
 * @param options of `render` that delete its file from the repository, with a leading space. @default none
 */
export function deletionProblem(
  cluster: string,
  addons: readonly AddonPlan[],
  object: ObjectIdentity,
  readers: readonly GitReader[],
  options = "",
): string | undefined {
  const reader = readerWith(object, readers);
  if (!reader) return undefined;
  const engine = engineNames[reader.engine];
  const delivery = deliveryBy(object);
  const file = delivery && fileOf(cluster, addons, delivery, object.metadata.name);
  return `the ${object.kind} ${placeOf(object)} is still in Git, and ${engine} would recreate it, because the ${reader.name} applies it: ${hint(cluster, file, engine, options)}`;
}

function hint(cluster: string, file: string | undefined, engine: string, options = ""): string {
  const stack = hintedStack(cluster);
  // `up --push` cannot write to the repository of the user's own Argo CD or Flux.
  return `delete ${file ?? "it"} from the repository with ${stackFileCommand(`up ${stack} --push`)}. Or run ${stackFileCommand(`render ${stack} --to <folder>${options}`)}, commit and push, and retry after ${engine} has synchronized`;
}

function fileOf(cluster: string, addons: readonly AddonPlan[], delivery: string, name: string): string {
  const folders: Record<string, string> = repositoryFolders(cluster, addons);
  return `${folders[delivery]}/${name}.yaml`;
}

/** Returns whether a delivery uses the object to install an add-on that Pulumi installs now, with any delivery. */
function isInstalledByPulumi(object: ObjectIdentity, addons: readonly AddonPlan[]): boolean {
  const { name } = object.metadata;
  return deliveryBy(object) !== undefined && addons.some((addon) => addon.name === name && !addon.fromGit);
}

function deliveryBy(object: ObjectIdentity): string | undefined {
  const { name } = object.metadata;
  return Object.entries(engineObjects).find(
    ([, engineObject]) => objectId(engineObject(name)) === objectId(object),
  )?.[0];
}
