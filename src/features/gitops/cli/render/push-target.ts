/**
 * Checks the repository, branch and folder of a push. A wrong one is dangerous, because Argo CD and Flux apply every
 * file in their folder, and delete every object whose file is missing.
 */
import { globSync, readFileSync } from "node:fs";
import { join, posix, relative } from "node:path";
import { shortened } from "../../../../addons/plan/lost-volumes.ts";
import type { StackFiles } from "../../../../config/index.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import { type Effect, effectsOfWarning } from "../../../../model/effects.ts";
import type { Deployed, KubernetesObject } from "../../../../model/facts.ts";
import { textsOf } from "../../../../model/findings.ts";
import type { KubeconfigText } from "../../../../model/kubeconfig.ts";
import { observe } from "../../../../model/observation.ts";
import { repositoryName } from "../../../../model/repository-name.ts";
import { engineTypes } from "../../../../operations/clients/custom-objects.ts";
import { idOfObject, readersIn } from "../../../../operations/observed/gitops-objects.ts";
import type { ClusterPlan } from "../../../../program/plan/cluster-plan.ts";
import { deployedEngineObjects, engineObjects, folderOf, type Remote, remoteIn } from "../../delivery/git-source.ts";
import { objectsIn } from "../../delivery/rendered-objects.ts";
import { checkRepositoryMove } from "../../guards/repository-move.ts";
import { liveObjects } from "../../operations/git-readers.ts";
import { firstLine } from "../../plan/git-repository.ts";
import type { RenderPlan } from "./render-stack.ts";

type Plan = Pick<RenderPlan, "addons" | "part" | "earlier">;

const engines = ["argocd", "flux"] as const;
const readerTypes = [engineTypes.argocd, "kustomizations.kustomize.toolkit.fluxcd.io"];

/** Returns which other cluster would apply the files too; undefined if none. */
export function sharedFolderProblem(
  stack: string,
  clusters: StackFiles["clusters"],
  remote: Remote,
  paths: readonly string[],
): string | undefined {
  for (const [name, config] of Object.entries(clusters).filter(([other]) => other !== stack)) {
    for (const engine of engines) {
      const settings = valueAt(config.addons, [engine, "settings", "repository"]) ?? {};
      const { url = "", path, appsPath, revision = "HEAD", branch = revision } = settings as Record<string, string>;
      const isSameBranch =
        branch === remote.branch || [branch, remote.branch].every((each) => /^(HEAD|main|master)$/.test(each));
      if (repositoryName(url) !== repositoryName(remote.url) || !isSameBranch) continue;
      const folders = [path ?? `clusters/${name}`, ...(appsPath ? [appsPath] : [])];
      const file = paths.find((each) => folders.some((folder) => `/${each}`.startsWith(posix.join("/", folder, "/"))));
      if (file)
        return `cannot push ${file}, because cluster ${name} reads that folder too; give each cluster its own repository.path, or run \`up\` without --push`;
    }
  }
  return undefined;
}

/**
 * Returns a problem if Argo CD or Flux would delete objects because the clone lacks their files. Neither prunes while
 * its branch or folder is missing, but a push creates those, and pruning then starts.
 * @param isMove the result of `changesSource`
 */
export async function missingFilesProblem(
  { addons, part, earlier }: Plan,
  clone: string,
  kubeconfig: KubeconfigText,
  isMove: boolean,
): Promise<string | undefined> {
  if (!isMove && (Object.keys(earlier).length > 0 || Object.keys(part.files).length === 0)) return undefined;
  const purpose = "cannot read what a push would delete, so first run `up` without --push";
  const manifests = Object.entries(part.files).filter(([path]) => !path.startsWith(`${part.charts}/`));
  const idsIn = (texts: string[]): Set<string> => new Set(texts.flatMap(objectsIn).map(idOfObject));
  const [rendered, present] = [idsIn(manifests.map(([, text]) => text)), idsIn(Object.values(earlier))];
  for (const live of await liveObjects(kubeconfig, purpose, readerTypes)) {
    const [reader] = readersIn(live.kind === "Application" ? "argocd" : "flux", [live]);
    if (!reader) continue;
    // Without its source, Argo CD marks all objects for pruning.
    const tracked = valueAt(live, ["status", "sync", "status"]) === "Unknown" ? reader.prunable : reader.has;
    const planned = engineObjects(addons).find((each) => idOfObject(each) === idOfObject(live));
    const lacksUserFiles = planned !== undefined && userFilesOf(planned, clone).length === 0;
    const lost = [...tracked].filter((id) => !present.has(id) && (rendered.has(id) ? isMove : lacksUserFiles));
    if (lost.length === 0) continue;
    const names = lost.map((id) => `${id.split("_").at(-1)} ${id.split("_")[1]}`);
    return `the ${reader.name} applies ${shortened(names)}, whose files are not in the repository, branch and folder of the stack file, so it could delete them; first copy all files of the cluster there: docs/gitops.md#move-to-another-repository-branch-or-directory`;
  }
  return undefined;
}

/**
 * Returns the user's files that the engine reads now, and that its new location lacks. If the old repository cannot be
 * read, which can be the reason for the move, the new one must have each live object that holds data.
 * @param withOld runs `work` with the folder of a clone
 * @param announce receives the other live objects that the new one lacks, which the user must confirm
 */
export async function leftFilesProblem(
  plan: Pick<ClusterPlan, "facts" | "config" | "addons">,
  deployed: Pick<Deployed, "resources" | "kubeconfig">,
  clone: string,
  withOld: (remote: Remote, work: (folder: string) => Promise<string[]>) => Promise<string[]>,
  announce: (effects: Effect[]) => void,
): Promise<string | undefined> {
  const pairs = deployedEngineObjects(plan.addons, deployed);
  // A Kustomization reads the GitRepository.
  const ofFlux = pairs.find(({ before }) => before.kind === "GitRepository")?.before;
  const left = new Set<string>();
  let isCompared = true;
  for (const { before, after } of pairs.filter(({ before }) => folderOf(before) !== "")) {
    const remote = remoteIn(before) ?? (ofFlux && remoteIn(ofFlux));
    if (!remote) continue;
    const seen = await observe(() => withOld(remote, async (old) => userFilesOf(before, old)));
    isCompared &&= seen.isKnown;
    const present = userFilesOf(after, clone);
    for (const file of seen.isKnown ? seen.value : [])
      if (!present.includes(file)) left.add(posix.join(rootOf(after), file));
  }
  if (left.size === 0 && isCompared) return undefined;
  if (left.size === 0) {
    const findings = await checkRepositoryMove(plan, deployed, copiedObjects(plan.addons, clone));
    announce(findings.flatMap(effectsOfWarning));
    return textsOf(findings, "refusal", "unknown")[0];
  }
  return `the new repository, branch or folder lacks ${shortened([...left].sort())}, so their objects would be deleted; copy the files, or first delete them from the old one: docs/gitops.md#move-to-another-repository-branch-or-directory`;
}

/** An ApplicationSet has a pattern for the folders below its own. */
function rootOf(object: KubernetesObject): string {
  return folderOf(object).replace(/\/?\*.*/, "");
}

/** Returns the objects in the folders that the engines will read. A file that is not plain YAML proves nothing. */
function copiedObjects(addons: Plan["addons"], clone: string): KubernetesObject[] {
  const readers = engineObjects(addons).filter((object) => folderOf(object) !== "");
  return [...new Set(readers.flatMap((object) => manifestsIn(join(clone, rootOf(object)))))].flatMap((path) => {
    const text = readFileSync(path, "utf8");
    try {
      return objectsIn(text).filter(({ apiVersion }) => typeof apiVersion === "string");
    } catch {
      return [];
    }
  });
}

function manifestsIn(folder: string): string[] {
  return globSync("**/*.{yaml,yml,json,jsonnet}", { cwd: folder, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));
}

/** Returns the manifests that Orrery has not rendered, relative to the folder of an engine's object. */
function userFilesOf(object: KubernetesObject, clone: string): string[] {
  const folder = join(clone, rootOf(object));
  return manifestsIn(folder)
    .filter((path) => !readFileSync(path, "utf8").startsWith(firstLine))
    .map((path) => relative(folder, path));
}
