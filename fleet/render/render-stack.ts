import { join, resolve } from "node:path";
import { withExistingImages } from "../../components/talos-image/late-digests.ts";
import { orrery } from "../../config/command-name.ts";
import type { SharedConfig } from "../../config/index.ts";
import { checkStackFiles } from "../../config/load.ts";
import { ConfigError } from "../../config/problems.ts";
import { shellWord } from "../../facts/shell-word.ts";
import { renderedAccess } from "../../machines/proxmox/cluster-api-access.compat.ts";
import { imagesFolder, pinnedImages } from "../../machines/tools/checksums.ts";
import { repositoryPart } from "../../stacks/plan/git-repository.ts";
import { planCluster } from "../../stacks/plan/plan.ts";
import type { RenderRequest } from "../command-line/arguments.ts";
import { withoutPlan } from "../project/program-clusters.ts";
import { rejectHarmfulCommit } from "./harmful-commits.ts";
import {
  filesToKeep,
  rejectLosses,
  rejectLostDigests,
  rejectMovedAddons,
  rejectMoves,
  rejectRemovedClusters,
  rejectRemovedData,
  rejectVersions,
} from "./removed-files.ts";
import { manifestsOf, noLongerRendered, renderedAgain, type Written, writePart } from "./write.ts";

export interface Rendered extends Written {
  stack: string;
  to: string;
  /** Add-ons without a file, because Pulumi applies them. */
  direct: string[];
  /** Files that must be kept until Pulumi has taken over their objects. */
  kept: string[];
  /** Secrets of rendered add-ons, which Pulumi applies: `namespace/name`. */
  secrets: string[];
}

/**
 * Writes the add-ons of a cluster that Argo CD, Flux or Sveltos delivers to a Git repository.
 * @throws ConfigError with all problems of the stack files
 */
export function renderStack({ stack, to, takenBack = false }: RenderRequest, project: string): Rendered {
  const { shared, clusters, problems, missingClusters } = checkStackFiles(project);
  if (!shared || problems.length > 0) throw new ConfigError(problems);
  const missing = missingClusters.get(stack);
  if (missing) throw new ConfigError([withoutPlan(missing)]);
  const images = join(project, imagesFolder);
  const folder = resolve(to);
  const planWith = (releases: SharedConfig, downstreamAccess = {}) => {
    const existing = { installers: pinnedImages(images), downstreamAccess, target: "repository" } as const;
    const plan = planCluster(stack, { shared: releases, clusters }, existing);
    return { ...plan, part: repositoryPart(plan.facts, plan.addons, plan.downstream, plan.config.provided) };
  };
  const texts = Object.values(renderedAgain(folder, planWith(shared).part));
  const earlier = texts.join();
  // References of installers end with version and schematic.
  const isInUse = (image: string) => earlier.includes(image.replace(/(-[0-9a-f]{12})-.*/, "$1"));
  const { facts, addons, downstream, config, part } = planWith(
    withExistingImages(shared, images, isInUse),
    renderedAccess(texts),
  );
  const before = manifestsOf(noLongerRendered(folder, part), part);
  rejectLosses(before, addons);
  rejectRemovedData(before, config, facts);
  rejectRemovedClusters(before, config);
  const again = renderedAgain(folder, part);
  rejectMoves(again, part.files);
  rejectMovedAddons(again, addons);
  rejectVersions(again, part.files);
  rejectLostDigests(again, part.files);
  rejectHarmfulCommit(
    stack,
    { facts, config, addons, downstream },
    { ...before, ...manifestsOf(again, part) },
    part.files,
  );
  const kept = filesToKeep(before, downstream, takenBack);
  const written = writePart(folder, { ...part, files: { ...part.files, ...kept } });
  const rendered = addons.filter(({ delivery }) => delivery !== "direct");
  return {
    stack,
    to: folder,
    ...written,
    kept: Object.keys(kept),
    direct: addons.filter(({ delivery }) => delivery === "direct").map(({ name }) => name),
    secrets: rendered.flatMap(({ secrets }) => secrets.map(({ namespace, name }) => `${namespace}/${name}`)).sort(),
  };
}

export function renderedText({ stack, to, direct, secrets, kept, ...written }: Rendered): string {
  const { added, changed, removed, unchanged } = written;
  const lines = [
    ...added.map((path) => `  + ${path}`),
    ...changed.map((path) => `  ~ ${path}`),
    ...removed.map((path) => `  - ${path}`),
  ];
  const files = added.length + changed.length + unchanged.length;
  const count = `${files} ${files === 1 ? "file" : "files"} in ${to}`;
  return [
    files + removed.length === 0
      ? `${stack}: nothing to write, because Pulumi applies all add-ons; set delivery to argocd, flux or sveltos`
      : `${stack}: ${count}${lines.length === 0 ? ", nothing changed" : ""}`,
    ...lines,
    ...(files > 0 ? [`  applied by Pulumi: ${direct.join(", ")}`] : []),
    ...(kept.length > 0
      ? [
          `  kept, because Argo CD would otherwise delete clusters with all machines: ${kept.join(", ")}`,
          `    commit and push, wait until Argo CD has synced the revision, and run ${orrery(`up ${stack}`)}; after that has succeeded: ${orrery(`render ${stack} --to ${shellWord(to)} --taken-back`)}, commit and push`,
        ]
      : []),
    ...(secrets.length > 0 ? [`  Secrets, applied by Pulumi: ${secrets.join(", ")}`] : []),
    ...(lines.length > 0 && kept.length === 0 ? ["  next:  check the files with git diff, commit and push"] : []),
  ].join("\n");
}
