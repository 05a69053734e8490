/** Describes the deployed files by their Git hashes, and looks for that content in the history of another checkout. */
import type { DeployedFile, DeployedFiles } from "../../../model/checkout.ts";
import { editsOf, hasEdits } from "./file-edits.ts";
import { absent, type FileHistory, type FileVersions, isWithin, untracked } from "./file-versions.ts";

/**
 * Returns the description of these files that `up` stores in the state.
 * @param base newest commit that the files share with the default branch.
 * @default their own commit
 */
export async function recordFiles(
  files: FileVersions,
  paths: string[],
  base = files.selection.commit,
): Promise<DeployedFiles> {
  const record: DeployedFiles = {};
  const merged = await files.at(base);
  for (const [path, history] of files.files) {
    if (!isWithin(path, paths)) continue;
    const { current: version, changes } = history;
    const undone = [...new Set(changes.filter(({ from }) => from.includes(version)).map(({ to }) => to))];
    const edits = changes.length > merged.of(path).changes.length ? await editsOf(files, path, base) : undefined;
    record[path] = {
      version,
      ...(undone.length > 0 && { revert: { count: countOf(history, version), undone } }),
      ...(version === untracked && { deletions: countOf(history, absent) }),
      ...(edits && { edits }),
    };
  }
  return record;
}

/** Returns the paths of the deployed files whose content a checkout has neither now nor in its history. */
export async function lackingFiles(files: FileVersions, deployed: DeployedFiles): Promise<string[]> {
  const lacking: string[] = [];
  for (const [path, file] of Object.entries(deployed)) {
    const isIncluded = hasVersion(files.of(path), file) || (file.edits && (await hasEdits(files, path, file.edits)));
    if (!isIncluded) lacking.push(path);
  }
  return lacking;
}

function hasVersion(history: FileHistory, { version, revert, deletions = 0 }: DeployedFile): boolean {
  if (history.current === version) return true;
  if (version === untracked) return history.current !== absent || countOf(history, absent) > deletions;
  const count = countOf(history, version);
  if (revert?.undone.some((undone) => countOf(history, undone) > 0)) return count >= revert.count;
  return count > 0 || version === absent;
}

/** Returns how often a file was changed to this version. */
export function countOf({ changes }: FileHistory, version: string): number {
  return changes.filter(({ to }) => to === version).length;
}
