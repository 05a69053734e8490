/** Compares the repository of a cluster with its stack file. */

import { shortened } from "../../../addons/plan/lost-volumes.ts";
import { dependsOnGit } from "../../../cli/run/depends-on-git.ts";
import type { StackRun } from "../../../cli/run/stack-run.ts";
import { orrery } from "../../../config/command-name.ts";
import type { SharedFacts } from "../../../model/facts.ts";
import { observe } from "../../../model/observation.ts";
import type { RenderRequest } from "./render/render-request.ts";
import type { StagedPlan } from "./render/render-stack.ts";
import { type Clone, remoteOf, withClone } from "./render/repository.ts";
import type { States } from "./render/site-states.ts";
import { changesIn } from "./render/write.ts";

/** Plans the files of a clone, with the stack files and the states of a run. */
export async function planClone(
  { stack, context }: StackRun,
  clone: Clone,
): Promise<StagedPlan & { request: RenderRequest }> {
  // Imported on demand, because they load the Pulumi SDK.
  const { planStaged } = await import("./render/render-stack.ts");
  const { readerOf } = await import("./render/site-states.ts");
  const { engine, selection } = context;
  // Take the installers from the outputs of `shared`. In CI, another job has built them, and their digests are not
  // committed yet.
  const images = ((await engine.sharedOutputs())?.images ?? {}) as SharedFacts["images"];
  const request = {
    verb: "render",
    stack,
    to: clone.folder,
    json: false,
    lab: context.request.lab,
    files: selection.files,
    installers: Object.values(images).flatMap((image) => image.downstreamInstaller ?? []),
  } as const;
  // Here, an unreadable state fails the run. `render` only warns, because its user sees the warning before pushing.
  const states: States = async (work) => ({ isKnown: true, value: await work(readerOf(engine)) });
  return { request, ...(await planStaged(request, engine.folders.project, states)) };
}

export async function outdatedFiles(run: StackRun, clone: Clone): Promise<string[]> {
  const { part, earlier } = (await planClone(run, clone)).plan;
  const { objectsIn } = await import("../delivery/rendered-objects.ts");
  run.objectsInGit = Object.values(earlier).flatMap(objectsIn);
  return [...changesIn(clone.folder, part).keys()];
}

/** Sets `outcome.git`. Returns a warning if Git lacks files, or cannot be read. */
export async function compareWithGit(run: StackRun): Promise<string | undefined> {
  const { plan, outcome, stack } = run;
  if (!plan || !dependsOnGit(plan)) return undefined;
  const seen = await observe(async () => {
    const remote = remoteOf(plan.addons);
    if (!remote) return undefined;
    const compare = async (clone: Clone) => ({
      repository: clone.name,
      pushed: [],
      outdated: await outdatedFiles(run, clone),
    });
    return withClone(remote, compare, { folder: run.context.engine.folders.project, signal: run.stopped });
  });
  if (seen.isKnown) outcome.git = seen.value;
  const files = outcome.git?.outdated ?? [];
  if (seen.isKnown && files.length === 0) return undefined;
  return seen.isKnown
    ? `Git is behind the stack file (${shortened(files)}); to render and push, run ${orrery(`up ${stack} --push`)}`
    : `Git was not compared with the stack file: ${seen.reason}`;
}
