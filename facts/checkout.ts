/** The version of Orrery and the commit of the site from which a stack was deployed. */
import { types } from "./resource-types.ts";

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
  /** Newest commit that it shares with the default branch. @default the clone has no default branch */
  base?: string;
  /** Files that its branch has changed since `base`, and a hash of their content. @default none, or too many */
  changes?: { files: string[]; hash: string };
  /** Whether tracked files of the site had changes that were not committed. */
  isDirty: boolean;
}

export interface Checkout {
  version: string;
  /** @default the site is not in Git */
  commit?: SiteCommit;
}

/** Names the commit or the version to which the user goes back on purpose, or both with a comma between them. */
export const rollBackVariable = "ORRERY_ROLL_BACK_TO";

export function rollBackTargets(env: NodeJS.ProcessEnv): string[] {
  return env[rollBackVariable]?.match(/[^,\s]+/g) ?? [];
}

/**
 * Returns the checkout of the last `up`; undefined before Orrery 1.4. It is stored in the outputs of components,
 * because a stack output would make each commit show up as a change. `TalosCluster` records it at the start of an `up`,
 * and the deletion guard at the end.
 */
export function storedCheckout(
  resources: readonly { type: string; outputs?: Record<string, unknown> }[],
): Checkout | undefined {
  const recordOf = (wanted: string): unknown => resources.find(({ type }) => type === wanted)?.outputs?.checkout;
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
