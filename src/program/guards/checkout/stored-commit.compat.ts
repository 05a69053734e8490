/**
 * Compares a checkout with a commit that Orrery 1.4 has stored without the content of the files. The next `up` also
 * stores hashes of the content.
 */
import { posix } from "node:path";
import type { DeployedFiles, SiteCommit } from "../../../model/checkout.ts";
import { lackingFiles, recordFiles } from "./deployed-files.ts";
import { type FileVersions, isWithin } from "./file-versions.ts";

/** Returns the site's files at a stored commit; undefined if this clone does not have it. */
export async function filesOfCommit(files: FileVersions, { id }: SiteCommit): Promise<DeployedFiles | undefined> {
  if (!(await files.git.hasCommit(id))) return undefined;
  return recordFiles(await files.at(id), files.selection.paths, await files.git.baseOf(id));
}

export async function compareCommit(
  files: FileVersions,
  head: SiteCommit,
  stored: SiteCommit,
): Promise<{ lacking?: string[]; doubt?: string }> {
  const { git, selection } = files;
  if (stored.isDirty && !head.isDirty && head.tree === stored.tree)
    return { doubt: "which this checkout does not have; a deployment undoes them" };
  const deployed = await filesOfCommit(files, stored);
  const lacking = deployed ? await lackingFiles(files, deployed) : selection.paths;
  if (lacking.length === 0) return {};
  if (await git.isAncestor(head.id, stored.id)) return { lacking };

  const commits = await git.log(head.id);
  const later = commits.filter(({ committedAt }) => committedAt >= stored.committedAt);
  if (later.some(({ tree }) => tree === stored.tree)) return {};
  // Without the deployed content, a rewritten history does not prove that the checkout is older. Orrery 1.4 has
  // accepted such histories, so they only get a warning.
  const doubt =
    "which is not in the history of this checkout; unless another commit has its changes, a deployment undoes them";
  const isRewritten = later.some(
    ({ author, authoredAt }) => author === stored.author && authoredAt === stored.authoredAt,
  );
  if (isRewritten || later.length === commits.length) return { doubt };
  const { base, changes } = stored;
  if (!base || !changes || !(await git.isAncestor(base, head.id))) return { lacking };
  const ofBranch = changes.files.map((name) => posix.relative(`/${selection.folders[0]}`, `/${name}`));
  const changed = ofBranch.find((path) => isWithin(path, selection.paths));
  if (!changed) return {};
  return new Set(await files.since(changed, base)).size > 1 ? { doubt } : { lacking };
}
