/** Finds reasons why Argo CD or Flux would not apply the rendered files as intended. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { entryOf } from "../../../../addons/versions/upgrade-rules.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { objectsIn } from "../../delivery/rendered-objects.ts";
import { repositoryFolders } from "../../delivery/repository-folders.ts";
import { firstLine } from "../../plan/git-repository.ts";

/** Finds the user's files in the folder of the platform that need a CRD from the same folder. */
export function blockingFiles({ facts, addons }: ClusterPlan, repository: string): string[] {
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
