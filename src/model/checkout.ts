/**
 * The version of Orrery, the commit and the files of the site (the user's project folder) from which a stack was
 * deployed. The state stores them, so that a later run can tell whether its checkout is older.
 */
import { types } from "./resource-types.ts";
import type { StoredResources } from "./stored-resources.ts";

export interface Commit {
  id: string;
  /** ID of its Git tree. A squash merge changes the commit's ID, but can keep this one. */
  tree: string;
  author: string;
  subject: string;
  /** Time in ISO 8601, which stays the same when the commit is rebased or amended. */
  authoredAt: string;
  committedAt: string;
}

export interface SiteCommit extends Commit {
  /** Newest commit that this commit shares with the default branch. @default the clone has no default branch */
  base?: string;
  /** Files that its branch has changed since `base`, and their hash. Only set if the `Checkout` has no `content`. */
  changes?: { files: string[]; hash: string };
  /** Whether tracked files of the site had changes that were not committed. */
  isDirty: boolean;
}

/** The parts of a file that a branch has changed. Unlike a commit ID, they survive a rebase or a squash. */
export interface FileEdits {
  /** Last commit of the default branch that changed the file. For a new file, the branch's starting point. */
  base: string;
  /** The changed parts: keys of settings in a stack file, and ranges of lines in other files. */
  paths: string[][];
  /** Hash of those parts' new values. It also covers the whole file in `base`, so that no value can be guessed. */
  hash: string;
  /** Hash of the whole file, ignoring its formatting. @default the file is a stack file */
  unformatted?: string;
  /** Earlier versions of the file, since `base`, that the deployed version has replaced. */
  replaced: string[];
}

export interface DeployedFile {
  /** The file's content: the start of its Git blob ID, `absent`, or `untracked`. */
  version: string;
  /**
   * Set if the file was reverted to this version, which older checkouts then have in their history too. `count` is how
   * often the file has had the version, and `undone` lists the versions that were reverted.
   */
  revert?: { count: number; undone: string[] };
  /** How often earlier commits have deleted a file that is now untracked. @default 0 */
  deletions?: number;
  /** @default the default branch has this version */
  edits?: FileEdits;
}

/** By path, relative to the site. */
export type DeployedFiles = Record<string, DeployedFile>;

export interface DeployedContent {
  /** Path of the site in its repository. */
  folder: string;
  files: DeployedFiles;
  /** Short IDs of the newest commits. A shallow clone with one of them has enough history for a comparison. */
  recent: string[];
  /** First commit of the repository. @default the clone was shallow */
  root?: string;
  /** The Git clone that ran `up`, and the files that other clones had deployed before. @default a CI job ran `up` */
  clone?: { id: string; inherited: DeployedFiles };
}

export interface Checkout {
  version: string;
  /** @default the site is not in Git */
  commit?: SiteCommit;
  /** @default the site is not in Git, or the state only has the commit */
  content?: DeployedContent;
}

/** Variable that allows an `up` from an older checkout. Its value is the commit, the version, or both with a comma. */
export const rollBackVariable = "ORRERY_ROLL_BACK_TO";

export function rollBackTargets(env: NodeJS.ProcessEnv): string[] {
  return env[rollBackVariable]?.match(/[^,\s]+/g) ?? [];
}

/**
 * Returns the checkout of the last `up`, if the state has one. It is stored in the outputs of components,
 * because a stack output would make each commit show up as a change. `TalosCluster` records it at the start of an `up`,
 * and the deletion guard (the component that decides whether a stack may be destroyed) at the end.
 */
export function storedCheckout(resources: StoredResources): Checkout | undefined {
  const recordOf = (wanted: string): unknown => resources.ofType(wanted)[0]?.outputs.checkout;
  return (recordOf(types.talosCluster) ?? recordOf(types.deletionGuard)) as Checkout | undefined;
}

export function shortId({ id }: Commit): string {
  return id.slice(0, 8);
}

export function describeCommit(commit: Commit): string {
  return `commit ${shortId(commit)} ("${commit.subject}", ${commit.author}, ${commit.committedAt.slice(0, 10)})`;
}

export function describeCheckout({ version, commit }: Checkout): string {
  if (!commit) return `Orrery ${version}`;
  return `Orrery ${version}, ${describeCommit(commit)}${commit.isDirty ? " with uncommitted changes" : ""}`;
}
