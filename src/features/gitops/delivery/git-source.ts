/** Reads from the objects of Argo CD and Flux which repository, branch and folder they apply. Pure functions. */

import type { AddonPlan } from "../../../addons/addon.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { type Deployed, groupOf, type KubernetesObject } from "../../../model/facts.ts";
import { repositoryName } from "../../../model/repository-name.ts";

export interface Remote {
  url: string;
  /** `HEAD` is the default branch. */
  branch: string;
}

/** Returns what an Application, an ApplicationSet or a GitRepository reads. */
export function remoteIn({ spec }: KubernetesObject): Remote | undefined {
  const source = valueAt(spec, ["source"]) ?? valueAt(spec, ["template", "spec", "source"]);
  const url = valueAt(source, ["repoURL"]) ?? valueAt(spec, ["url"]);
  const branch = valueAt(source, ["targetRevision"]) ?? valueAt(spec, ["ref", "branch"]);
  return typeof url === "string" && typeof branch === "string" ? { url, branch } : undefined;
}

export function engineObjects(addons: readonly AddonPlan[]): KubernetesObject[] {
  return addons.flatMap(({ name, objects }) => (name === "argocd" || name === "flux" ? objects : []));
}

export function folderOf({ spec }: KubernetesObject): string {
  const generated = (spec as { generators?: { git?: { directories?: { path: string }[] } }[] } | undefined)?.generators;
  const path = valueAt(spec, ["source", "path"]) ?? valueAt(spec, ["path"]);
  return String(path ?? generated?.[0]?.git?.directories?.[0]?.path ?? "");
}

export function sourceOf(object: KubernetesObject): string {
  const remote = remoteIn(object);
  return [repositoryName(remote?.url ?? ""), remote?.branch, folderOf(object)].join(" ");
}

/** Returns the deployed objects of the engines, each with its planned version. */
export function deployedEngineObjects(
  addons: readonly AddonPlan[],
  { resources }: Pick<Deployed, "resources">,
): { before: KubernetesObject; after: KubernetesObject }[] {
  const idOf = ({ apiVersion, metadata }: KubernetesObject) =>
    [groupOf(apiVersion), metadata.namespace, metadata.name].join();
  // The program's state only has the outputs.
  const stored = [...resources].map(({ inputs, outputs }) => (inputs ?? outputs) as KubernetesObject | undefined);
  return engineObjects(addons).flatMap((after) => {
    const before = stored.find((each) => each?.kind === after.kind && idOf(each) === idOf(after));
    return before ? { before, after } : [];
  });
}

/** Returns whether `up` gives an engine another repository, branch or folder. */
export function changesSource(
  { addons }: { addons: readonly AddonPlan[] },
  deployed: Pick<Deployed, "resources">,
): boolean {
  return deployedEngineObjects(addons, deployed).some(({ before, after }) => sourceOf(before) !== sourceOf(after));
}
