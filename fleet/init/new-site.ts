import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { readStackFiles, stackFileName } from "../../config/load.ts";
import { sharedStack } from "../../stacks/names.ts";
import { planCluster } from "../../stacks/plan/plan.ts";
import { UsageError } from "../command-line/arguments.ts";
import type { Answers } from "./answers.ts";
import { clusterText, entryText, projectText, sharedText } from "./templates.ts";

/** Texts by path, relative to the project. */
export type Files = Record<string, string>;

/**
 * Returns the stack files for the answers.
 * @throws ConfigError if the cluster could not be deployed with them
 */
export function stackFilesFor(answers: Answers): Files {
  const { cluster = "" } = answers;
  const files = { [stackFileName(sharedStack)]: sharedText(answers), [stackFileName(cluster)]: clusterText(answers) };
  const folder = mkdtempSync(join(tmpdir(), "orrery-init-"));
  try {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    planCluster(cluster, readStackFiles(folder));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return files;
}

/**
 * Returns the project file and the entry point.
 * @param hasStacks true for stack files from a copy of Orrery's repository, whose state belongs to the project `orrery`
 */
export function projectFiles(folder: string, name: string | undefined, hasStacks: boolean): Files {
  if (name !== undefined && !/^[\w.-]{1,100}$/.test(name)) {
    throw new UsageError(`--name must have up to 100 letters, digits, hyphens, underscores and dots, got "${name}"`);
  }
  const ofFolder = basename(folder)
    .replace(/[^\w.-]+/g, "-")
    .slice(0, 100);
  const fallback = hasStacks || !/\w/.test(ofFolder) ? "orrery" : ofFolder;
  return { "Pulumi.yaml": projectText(name ?? fallback), "index.ts": entryText };
}
