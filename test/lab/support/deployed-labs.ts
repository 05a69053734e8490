/** Copies of deployed labs, for the other tests of the same run. */
import assert from "node:assert/strict";
import { cpSync, existsSync, lstatSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { copyStackFiles } from "../../../src/cli/engine/work-copy.ts";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { readStackFiles, stackFileName } from "../../../src/config/load.ts";
import { siteOf } from "../../../src/lab/lab.ts";
import { sha256 } from "../../../src/util/checksums.ts";
import { runFolder } from "../../support/run-folder.ts";

interface Site {
  folder: string;
  files(): string[];
  succeed(line: string): Promise<unknown>;
}

/** Gives a new site the lab after `up <stack>`. Sites whose clusters differ can still have the same `shared`. */
export async function deployOrCopy(site: Site, stack: string): Promise<void> {
  assert.ok(!existsSync(foldersOf(site.folder, true).root), "the site already has a lab");
  const files = readStackFiles(site.folder);
  // Only the recovery file has more of the clusters than the data center that they need.
  const hasBackup = [files.shared, ...Object.values(files.clusters)].some(({ backup }) => backup);
  const ignored = hasBackup ? [] : Object.keys(files.clusters).map(stackFileName);
  const sharedInputs = [siteOf(files), contentsOf(site, ignored)];
  const deployShared = () => once(site, sharedInputs, () => site.succeed("up shared"));
  if (stack === "shared") return deployShared();
  await once(site, [stack, contentsOf(site)], async () => {
    await deployShared();
    await site.succeed(`up ${stack} --only`);
  });
}

/** @param ignored files of which only the name counts */
function contentsOf(site: Site, ignored: string[] = []): string[][] {
  const names = site.files().map((file) => relative(site.folder, file));
  return names
    .sort()
    .map((name) => [name, ignored.includes(name) ? "" : readFileSync(join(site.folder, name), "base64")]);
}

async function once({ folder }: Site, inputs: unknown[], deploy: () => Promise<unknown>): Promise<void> {
  const folders = foldersOf(folder, true);
  const saved = join(runFolder(), `lab-${sha256(JSON.stringify(inputs))}`);
  if (existsSync(saved)) {
    copy(saved, folders.root);
    copyStackFiles(folders, true);
    return;
  }
  await deploy();
  // Other workers must not find a part of the copy.
  const partial = mkdtempSync(`${saved}-`);
  copy(folders.root, partial);
  try {
    renameSync(partial, saved);
  } catch (error) {
    if (!existsSync(saved)) throw error;
    // Another worker was faster.
    rmSync(partial, { recursive: true });
  }
}

/** Omits the links, because one leads to the original. `copyStackFiles` creates them again. */
function copy(from: string, to: string): void {
  cpSync(from, to, { recursive: true, preserveTimestamps: true, filter: (path) => !lstatSync(path).isSymbolicLink() });
}
