/** Decides which rendered files reach Git before `up`, and which after it. */

import type { KubernetesObject } from "../../../../addons/addon.ts";
import { idOfObject, isPruneDisabled } from "../../../../operations/observed/gitops-objects.ts";
import { objectsIn } from "../../delivery/rendered-objects.ts";
import { repositoryFolders } from "../../delivery/repository-folders.ts";
import { hasClustersInGit } from "../../plan/further-files.ts";
import { withoutRecord } from "./recorded-defaults.ts";
import type { RenderPlan } from "./render-stack.ts";
import type { FileChanges } from "./repository.ts";

/**
 * Returns the changes that must be pushed before `up`. All others are pushed after it, because they can need the
 * namespaces, Secrets, templates or Kubernetes version that `up` deploys.
 * @param hasWaits whether downstream control planes wait for `up`. Their files are then pushed first, so that `up` does
 * not roll out a change that this commit reverts
 */
export function changesBeforeUp(plan: RenderPlan, changes: FileChanges, hasWaits = false): FileChanges {
  const { addons, earlier, part } = plan;
  const folders = repositoryFolders(plan.facts.name, addons);
  const isByGit = hasClustersInGit(plan);
  const isEarly = ([path, text]: [string, string | undefined]): boolean => {
    // If Pulumi creates the downstream clusters, `up` waits for their nodes, which need the CNI from these charts.
    if (path.startsWith(`${part.charts}/`)) return !isByGit;
    if (!(path in earlier)) return false;
    // The record of the defaults is pushed with the files that get them.
    if (text !== undefined && withoutRecord(text) === withoutRecord(earlier[path] ?? "")) return false;
    if (path.startsWith(`${folders.downstream}/`)) return !isByGit || hasWaits || text === undefined;
    const addon = addons.find(({ name }) => name === addonOfFile(plan, path));
    // Push removals and add-ons that Pulumi also applies first. Otherwise, Argo CD or Flux would recreate what `up`
    // deletes, and revert what it changes.
    return !addon?.fromGit || (text === undefined && !path.startsWith(`${folders.fluxObjects}/`));
  };
  return new Map([...changes].filter(isEarly));
}

export function addonOfFile({ facts, addons }: Pick<RenderPlan, "facts" | "addons">, path: string): string {
  const [file = "", folder = ""] = path.split("/").reverse();
  const hasOwnFolder = path.startsWith(`${repositoryFolders(facts.name, addons).fluxObjects}/`);
  return hasOwnFolder ? folder.replace(/-before$/, "") : file.replace(/\.yaml$/, "");
}

/** Returns the objects that leave Git with some changes, and whether an engine then deletes them. */
export function leavingObjects(
  earlier: Readonly<Record<string, string>>,
  changes: FileChanges,
): { path: string; object: KubernetesObject; isPruned: boolean }[] {
  const paths = [...new Set([...Object.keys(earlier), ...changes.keys()])];
  const texts = paths.map((path) => (changes.has(path) ? changes.get(path) : earlier[path]) ?? "");
  const staying = new Set(texts.flatMap(objectsIn).map(idOfObject));
  return [...changes.keys()].flatMap((path) =>
    objectsIn(earlier[path] ?? "")
      .filter((object) => !staying.has(idOfObject(object)))
      .map((object) => ({
        path,
        object,
        isPruned: !isPruneDisabled("argocd", object) && !isPruneDisabled("flux", object),
      })),
  );
}
