/** Finds reasons why Argo CD or Flux would not apply the rendered files as intended. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { entryOf } from "../../../../addons/versions/upgrade-rules.ts";
import { downstreamKustomization } from "../../../../model/git-objects.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { downstreamEngine, repositoryFolders } from "../../delivery/repository-folders.ts";
import { firstLine } from "../../plan/git-repository.ts";
import { objectsIn } from "./removed-files.ts";

/** @param earlier paths of the last rendering */
export function engineWarnings(plan: ClusterPlan, earlier: readonly string[], repository: string): string[] {
  return [...downstreamWarnings(plan, earlier), ...blockingFiles(plan, repository)];
}

function downstreamWarnings({ facts, config, addons, downstream }: ClusterPlan, earlier: readonly string[]): string[] {
  if (downstream?.delivery !== "git") return [];
  const { downstream: folder, flux } = repositoryFolders(facts.name, addons);
  const engine = downstreamEngine([...config.provided, ...addons.flatMap(({ provides }) => provides)]);
  if (!engine)
    return [`no add-on applies ${folder}; enable argocd, or flux with a repository, unless your own tool applies it`];
  const isNew = engine === "flux" && !earlier.includes(`${flux}/${downstreamKustomization}.yaml`);
  if (!isNew || !earlier.some((path) => path.startsWith(`${folder}/`))) return [];
  return [
    `the Kustomization ${downstreamKustomization} now applies ${folder}. If one of yours does too, set its prune to false, and delete it after Flux has applied that; otherwise, Flux deletes the clusters with it`,
  ];
}

/** Finds the user's files in the folder of the platform that need a CRD from the same folder. */
function blockingFiles({ facts, addons }: ClusterPlan, repository: string): string[] {
  const folders = repositoryFolders(facts.name, addons);
  return (["argocd", "flux"] as const).flatMap((engine) => {
    const versions = addons
      .filter(({ fromGit, delivery }) => fromGit && delivery === engine)
      .flatMap(({ name }) => Object.keys(entryOf(name)?.definitions ?? {}));
    if (versions.length === 0) return [];
    const folder = join(repository, folders[engine]);
    return globSync("**/*.{yaml,yml}", { cwd: folder }).flatMap((file) => {
      const text = readFileSync(join(folder, file), "utf8");
      const object =
        !text.startsWith(firstLine) && objectsIn(text).find(({ apiVersion }) => versions.includes(apiVersion));
      if (!object) return [];
      return `the ${object.kind} in ${folders[engine]}/${file} can block all add-ons of a new or recovered cluster, because one of them installs its CRD; to move it, see "Your applications" in docs/gitops.md`;
    });
  });
}
