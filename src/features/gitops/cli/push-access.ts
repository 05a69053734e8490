/** Opens the repository of a cluster for `--push`. */

import { isByPulumi } from "../../../addons/delivery/delivery.ts";
import { dependsOnGit } from "../../../cli/run/depends-on-git.ts";
import { type RunContext, StackRun } from "../../../cli/run/stack-run.ts";
import { messageOf } from "../../../model/message.ts";
import { observe } from "../../../model/observation.ts";
import { Askpass } from "../../../util/askpass.ts";
import { outdatedFiles } from "./git-status.ts";
import { type Clone, type GitUser, remoteOf, withClone } from "./render/repository.ts";

/** Runs `work` with a clone, if the cluster has a repository. */
export async function withRepository(
  { plan, outcome, context }: StackRun,
  work: (clone: Clone) => Promise<void>,
): Promise<void> {
  if (!plan) return;
  const remote = remoteOf(plan.addons);
  if (!remote) {
    if (dependsOnGit(plan))
      outcome.warnings.push(
        "nothing is pushed, because neither the add-on argocd nor flux has a repository; run `render`, and push",
      );
    return;
  }
  try {
    await withClone(
      remote,
      (clone) => {
        outcome.git = { repository: clone.name, pushed: [], outdated: [] };
        return work(clone);
      },
      {
        ...userOf(context),
        signal: context.options.stop.run,
        warn: (text) => void (outcome.warnings.includes(text) || outcome.warnings.push(text)),
      },
    );
  } catch (error) {
    // Only warn if the clone fails and no add-on needs it. A repository with only the user's applications must not
    // require credentials.
    if (outcome.git || dependsOnGit(plan) || plan.addons.some(({ delivery }) => !isByPulumi(delivery))) throw error;
    outcome.warnings.push(`nothing is pushed: ${messageOf(error)}`);
  }
}

/**
 * Checks the pushes of clusters ahead of their turn. Read access is enough for a cluster that has nothing to push.
 * @throws Error if a push would fail
 */
export async function requirePushAccess(context: RunContext, clusters: string[]): Promise<void> {
  const writable = new Set<string>();
  for (const run of clusters.map((name) => new StackRun(name, context))) {
    const key = JSON.stringify(remoteOf(run.plan?.addons ?? []) ?? {});
    if (writable.has(key)) continue;
    await withRepository(run, async (clone) => {
      try {
        await clone.requireWritable();
        writable.add(key);
      } catch (error) {
        // Some files cannot be planned before `shared` is deployed. The cluster's own run checks again.
        const outdated = await observe(() => outdatedFiles(run, clone));
        if (outdated.isKnown && outdated.value.length > 0) throw error;
      }
    });
  }
}

export function userOf(context: RunContext): GitUser {
  const { askForGit } = context.options;
  const folder = context.engine.folders.project;
  if (!askForGit) return { folder };
  const pause = <T>(work: () => Promise<T>): Promise<T> => context.display.pause?.(work) ?? work();
  context.askpass ??= new Askpass((...question) => pause(() => askForGit(...question)));
  return { folder, askpass: context.askpass, pause };
}
