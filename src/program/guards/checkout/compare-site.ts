/**
 * Compares a stack's files in this Git checkout with the deployed files, to detect a checkout that would undo deployed
 * changes. Don't add further rules: Git can't show whether a change was dropped on purpose, so a rule that fits one
 * history misjudges another. `docs/ci.md#work-in-a-team` tells users what to do after a refusal.
 */
import type { Checkout, DeployedContent, DeployedFiles, SiteCommit } from "../../../model/checkout.ts";
import { GitError, GitHistory } from "../../read/git-history.ts";
import { countOf, lackingFiles, recordFiles } from "./deployed-files.ts";
import { hasChangedSameParts } from "./file-edits.ts";
import { FileVersions, isWithin, type Selection } from "./file-versions.ts";
import { ownPaths } from "./own-files.ts";
import { compareCommit, filesOfCommit } from "./stored-commit.compat.ts";

interface Difference {
  /** Files whose deployed changes this checkout must not undo. @default none */
  lacking?: string[];
  /** Why a checkout that is allowed can still undo deployed work. */
  doubt?: string;
}

interface SiteComparison extends Difference {
  /** The description of this checkout that `up` stores in the state, for the next comparison (the "record"). */
  record: Omit<Checkout, "version">;
  needsRecord?: boolean;
}

/**
 * Environment variables that identify a CI job. `CI` isn't among them, because people also set it to disable prompts.
 */
const jobVariables = ["GITHUB_ACTIONS", "GITLAB_CI", "JENKINS_URL"];

const recentCommits = 20;
const unknown = "so Orrery cannot tell whether these files are older";

/** Reads a checkout now. A run deploys the files that it has started with, even if the user edits or pulls meanwhile. */
export async function pinCheckout(site: string, stacks: string[]): Promise<GitHistory> {
  const git = new GitHistory(site);
  await Promise.all(stacks.map((stack) => compareSite(stack, git, undefined, process.env)));
  return git;
}

/** Returns the deployed changes that this checkout lacks, and the record of this checkout for the next comparison. */
export async function compareSite(
  stack: string,
  git: GitHistory,
  stored: Checkout | undefined,
  env: NodeJS.ProcessEnv,
): Promise<SiteComparison> {
  const head = await git.head();
  let problem = head ? undefined : await git.problem();
  try {
    const isJob = jobVariables.some((name) => env[name]);
    if (head) {
      const own = git.once(`paths ${stack}`, () => ownPaths(stack, git.folder));
      return await compareFiles(git, head, own, stored ?? {}, isJob).catch(async (error: unknown) => {
        if (!(error instanceof GitError)) throw error;
        // A partial clone lacks earlier versions of the files. Start a new record, because the next comparison with the
        // stored record would fail too.
        const { record } = await compareFiles(git, head, own, {}, isJob);
        return { record, doubt: `but Git cannot read earlier versions, ${unknown}: ${error.message}` };
      });
    }
  } catch (error) {
    if (!(error instanceof GitError)) throw error;
    problem = error.message;
  }
  if (problem === undefined)
    return { record: {}, doubt: `but Git finds no commit of the site in this folder, ${unknown}` };
  // Keep the record. Otherwise, later runs would have nothing to compare their checkout with.
  const { commit = head, content } = stored ?? {};
  return {
    record: { ...(commit && { commit: { ...commit, isDirty: true } }), ...(content && { content }) },
    doubt: `but Git cannot read this repository, ${unknown}: ${problem}`,
  };
}

async function compareFiles(
  git: GitHistory,
  head: SiteCommit,
  own: string[],
  { commit, content }: Partial<Checkout>,
  isJob: boolean,
): Promise<SiteComparison> {
  const clone = await git.clone();
  const former = Object.keys({ ...content?.files, ...content?.clone?.inherited }).filter(
    (path) => !isWithin(path, own),
  );
  const folders: Selection["folders"] = [clone.folder, content?.folder ?? clone.folder];
  const files = await FileVersions.read(git, {
    commit: head.id,
    paths: [...own, ...former],
    folders,
    uncommitted: [own, former],
  });
  const deployed = content?.files ?? (commit && (await filesOfCommit(files, commit))) ?? {};
  const lacking = await lackingFiles(files, deployed);
  const inherited = !isJob && content?.clone?.id === clone.id ? content.clone.inherited : undefined;

  let difference: Difference = {};
  if (commit && !content) difference = await compareCommit(files, head, commit);
  else if (commit && content && lacking.length > 0) {
    // A detached HEAD is either an old commit, or belongs to a CI runner that reuses its clone.
    const isOwn = inherited && (!clone.isDetached || head.id === commit.id);
    difference = isOwn
      ? await ownDifference(files, lacking, commit, content)
      : await reviewedDifference(files, lacking, commit, content);
  }

  // A CI job's edits, such as `pulumi config set`, are never committed, so the next job can't have them. Record only
  // the committed files.
  const recorded = await recordFiles(isJob ? await files.at(head.id) : files, own, head.base);
  const line = await git.ids("--first-parent", head.id, "--");
  const next: DeployedContent = {
    folder: clone.folder,
    files: withKnownReverts(recorded, deployed),
    recent: line.slice(0, recentCommits).map((id) => id.slice(0, 12)),
    ...(!clone.isShallow && { root: line.at(-1) }),
    ...(!isJob && { clone: { id: clone.id, inherited: await includedFiles(files, inherited ?? deployed) } }),
  };
  const isDirty = head.isDirty || Object.keys(recorded).some((path) => files.of(path).isUncommitted);
  const needsRecord = lacking.length > 0 && !difference.lacking;
  return { ...difference, record: { commit: { ...head, isDirty }, content: next }, needsRecord };
}

/**
 * Compares a checkout in the clone that last deployed. That clone may undo changes that it deployed itself. It must
 * keep those that another clone deployed, or that the default branch has.
 */
async function ownDifference(
  files: FileVersions,
  lacking: string[],
  commit: SiteCommit,
  content: DeployedContent,
): Promise<Difference> {
  const { git } = files;
  const others = await lackingFiles(files, content.clone?.inherited ?? {});
  const base = await git.baseOf(commit.id);
  if (base) others.push(...(await lackingFiles(files, await recordFiles(await files.at(base), lacking))));
  for (const branch of await git.defaultBranches()) {
    const unmerged = await lackingFiles(await files.at(branch), content.files);
    others.push(...lacking.filter((path) => !unmerged.includes(path)));
  }
  const refused = lacking.filter((path) => others.includes(path));
  if (refused.length > 0) return otherDifference(files, refused, content);
  if (await git.isAncestor(commit.id, files.selection.commit)) return {};
  return { doubt: `and this checkout replaces the changes of ${lacking.join(", ")} that the same clone has deployed` };
}

/**
 * Allows a checkout if the default branch has since changed the same parts of the files. A code review can change what
 * was deployed from a branch as a trial. No commit then has the deployed values, and `git pull` can't help.
 */
async function reviewedDifference(
  files: FileVersions,
  lacking: string[],
  commit: SiteCommit,
  content: DeployedContent,
): Promise<Difference> {
  const { git, selection } = files;
  const isSuperseded = async (path: string, branch: string): Promise<boolean> => {
    const [edits, last] = [content.files[path]?.edits, await files.lastChange(path, branch)];
    if (!edits || !last || !(await git.isAncestor(last, selection.commit))) return false;
    const isLater = (await git.log("-1", last)).some(({ committedAt }) => committedAt >= commit.committedAt);
    return isLater && hasChangedSameParts(await files.at(last), path, edits);
  };
  const branches = await git.defaultBranches();
  const open: string[] = [];
  for (const path of lacking)
    if (!(await Promise.all(branches.map((branch) => isSuperseded(path, branch)))).includes(true)) open.push(path);
  if (open.length > 0) return otherDifference(files, open, content);
  return { doubt: `and the default branch replaces the deployed changes of ${lacking.join(", ")} with its own` };
}

/**
 * Decides whether missing content proves that a checkout is older. That needs a history in common with the deployed
 * commit. Otherwise, the result is only a warning.
 */
async function otherDifference(files: FileVersions, lacking: string[], content: DeployedContent): Promise<Difference> {
  const { root, recent } = content;
  const ids = await files.git.ids(files.selection.commit, "--");
  const isRelated = ids.some((id) => id === root || recent.some((start) => id.startsWith(start)));
  if (!(await files.git.clone()).isShallow)
    return isRelated || !root ? { lacking } : { doubt: `but this repository has another history, ${unknown}` };
  // A shallow clone cannot count reverts, and can lack the base of edits.
  const neverHad = lacking.filter((path) => {
    const { version = "", edits } = content.files[path] ?? {};
    return edits ? edits.replaced.includes(files.of(path).current) : countOf(files.of(path), version) === 0;
  });
  if (isRelated && neverHad.length > 0) return { lacking: neverHad };
  return {
    doubt: `but this clone is shallow, ${unknown}; run \`git fetch --unshallow\`, or set \`fetch-depth: 0\` in CI`,
  };
}

async function includedFiles(files: FileVersions, deployed: DeployedFiles): Promise<DeployedFiles> {
  const lacking = await lackingFiles(files, deployed);
  return Object.fromEntries(Object.entries(deployed).filter(([path]) => !lacking.includes(path)));
}

/**
 * Carries the reverts that the stored record lists over to the new record. A checkout from before a change and its
 * revert has the deployed content, but its history shows no revert.
 */
function withKnownReverts(recorded: DeployedFiles, deployed: DeployedFiles): DeployedFiles {
  const known = Object.entries(deployed).filter(
    ([path, { version, revert }]) =>
      recorded[path]?.version === version && (revert?.count ?? 0) > (recorded[path].revert?.count ?? 0),
  );
  return { ...recorded, ...Object.fromEntries(known) };
}
