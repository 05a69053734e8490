/** Warnings for a site that is in the repository which its cluster reads. */
import { existsSync, realpathSync } from "node:fs";
import { stackFileName } from "../../../../config/index.ts";
import { gitInSite } from "../../../../util/git.ts";
import type { Clone } from "./repository.ts";
import { remotesFor, type SiteRemote } from "./site-git.ts";

/** Returns a warning if a push publishes the result of edits that the user's next push would not bring along. */
export async function trialWarning(folder: string, stack: string, clone: Clone): Promise<string | undefined> {
  const remote = ownRemote(clone);
  if (!remote || !clone.branch) return undefined;
  // A stack file can name any file of the site. `up` itself writes to `vendor` and `clusters`.
  const files = ["--", ".", ":!vendor", ":!clusters", ":!*.md"];
  const main = clone.defaultBranch ?? clone.branch;
  const [status, untracked, current, unmerged] = await Promise.all([
    gitInSite(folder, ["status", "--porcelain", "--untracked-files=no", ...files]),
    gitInSite(folder, ["ls-files", "--others", "--exclude-standard", "--", stackFileName(stack), "addons"]),
    gitInSite(folder, ["branch", "--show-current"]),
    gitInSite(folder, ["diff", "--quiet", `refs/remotes/${remote.name}/${main}...HEAD`, ...files]),
  ]);
  const [isDirty, branch] = [status.stdout + untracked.stdout !== "", current.stdout.trim()];
  // Jobs have a detached commit, and often no branch to compare it with.
  const hasOwnEdits = isDirty || (branch ? unmerged.code !== 0 : unmerged.code === 1);
  const isTrial = hasOwnEdits && branch !== main && branch !== clone.branch;
  if (!isDirty && !isTrial) return undefined;
  const place = branch ? `branch ${branch}` : "a detached commit";
  const edits = `${isDirty ? "uncommitted edits" : "edits"}${isTrial ? ` on ${place}` : ""}`;
  const step = `${isDirty ? "commit and " : ""}${isTrial ? "merge" : "push"}`;
  return `branch ${clone.branch} of ${clone.name} gets files that are rendered with ${edits}; ${step} these edits, or to undo them, deploy again without them`;
}

/** Returns the command without which the server rejects the user's next push. */
export async function pullWarning(folder: string, clone: Clone): Promise<string | undefined> {
  const { branch, labFolder } = clone;
  const remote = ownRemote(clone);
  if (!remote || (labFolder && !fetchesFrom(remote, labFolder))) return undefined;
  const { code } = await gitInSite(folder, ["show-ref", "--verify", "--quiet", `refs/heads/${branch}`]);
  if (code !== 0) return undefined;
  return `your branch ${branch} lacks the rendered files; before you push it, run \`git pull --rebase --autostash ${remote.name} ${branch}\``;
}

/** The checkout of a workflow has no user who could commit or pull. */
function ownRemote({ name, site, labFolder }: Clone): SiteRemote | undefined {
  if (process.env.GITHUB_ACTIONS) return undefined;
  return site?.remotes.find((each) => labFolder && fetchesFrom(each, labFolder)) ?? remotesFor(name, site)[0];
}

function fetchesFrom({ fetch: { url } }: SiteRemote, folder: string): boolean {
  return existsSync(url) && realpathSync(url) === realpathSync(folder);
}
