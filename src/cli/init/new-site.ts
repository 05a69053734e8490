import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { readStackFiles, stackFileName } from "../../config/load.ts";
import { sharedStack } from "../../program/names.ts";
import { planCluster } from "../../program/plan/plan.ts";
import { UsageError } from "../command-line/arguments.ts";
import type { Planned } from "../doctor/findings.ts";
import type { Answers } from "./answers.ts";
import { type Layout, typedLayout } from "./layout.ts";
import { clusterText, sharedText } from "./templates.ts";

/** Texts by path, relative to the project. */
export type Files = Record<string, string>;

/**
 * Returns the stack files for the answers.
 * @throws ConfigError if the cluster could not be deployed with them
 */
export function stackFilesFor(answers: Answers, layout: Layout = typedLayout(answers)): Files {
  const { cluster = "" } = answers;
  const files = {
    [stackFileName(sharedStack)]: sharedText(answers, layout),
    [stackFileName(cluster)]: clusterText(answers, layout),
  };
  plannedSite(files, cluster);
  return files;
}

/** Plans stack files that are not written yet. */
export function plannedSite(texts: Files, cluster?: string): Planned {
  const folder = mkdtempSync(join(tmpdir(), "orrery-init-"));
  try {
    for (const [name, text] of Object.entries(texts)) writeFileSync(join(folder, name), text);
    const files = readStackFiles(folder);
    return { files, plans: cluster === undefined ? {} : { [cluster]: planCluster(cluster, files) } };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * Returns the name of the Pulumi project.
 * @param hasStacks true for stack files from a copy of Orrery's repository, whose state belongs to the project `orrery`
 */
export function projectName(folder: string, name: string | undefined, hasStacks: boolean): string {
  if (name !== undefined && !/^[\w.-]{1,100}$/.test(name)) {
    throw new UsageError(`--name must have up to 100 letters, digits, hyphens, underscores and dots, got "${name}"`);
  }
  const ofFolder = basename(folder)
    .replace(/[^\w.-]+/g, "-")
    .slice(0, 100);
  const fallback = hasStacks || !/\w/.test(ofFolder) ? "orrery" : ofFolder;
  return name ?? fallback;
}
