/** The command `render`, which asks the cluster before it writes. */
import { existsSync } from "node:fs";
import { foldersOf } from "../../../cli/project/folders.ts";
import { orrery } from "../../../config/command-name.ts";
import { reasonsIn } from "../../../model/guards.ts";
import { observe } from "../../../model/observation.ts";
import { allowed, stopsRun, type Verdict } from "../../../model/verdict.ts";
import { sharedStack } from "../../../program/names.ts";
import { hasClustersInGit } from "../plan/further-files.ts";
import { filesToKeep } from "./render/removed-files.ts";
import type { RenderRequest } from "./render/render-request.ts";
import { planStaged, type Rendered, type RenderPlan, renderChecked } from "./render/render-stack.ts";
import { retainBeforeRender } from "./render/retained-volumes.ts";
import type { States } from "./render/site-states.ts";
import { backUpBeforeRender } from "./render/upgrade-backups.ts";
import { changesIn, noLongerRendered } from "./render/write.ts";

/** Without access to the state, only the earlier files are compared, and a warning says so. */
export async function renderCommand(request: RenderRequest, project: string): Promise<Rendered> {
  // Imported on demand, because it loads the engine.
  const states: States | undefined = hasState(request, project)
    ? async (work) => (await import("./render/site-states.ts")).statesOf(request, project)(work)
    : undefined;
  const { plan, warnings } = await planStaged(request, project, states);
  if (changesIn(request.to, plan.part).size === 0) return renderChecked(request, project, plan, warnings);
  const { problem, unapplied, doubt } = await askCluster(request, project, plan, (text) => warnings.push(text));
  if (problem) throw new Error(`${problem}. Nothing was written`);
  if (doubt)
    warnings.push(
      `the cluster was not checked (${doubt}); before you push, run ${orrery(`preview ${request.stack} --push`)}`,
    );
  const verdict = request.takenBack ? await takenBackVerdict(request, plan, states) : allowed;
  if (verdict.kind === "refused") warnings.push(`--taken-back has no effect: ${verdict.text}`);
  if (verdict.kind === "unknown")
    warnings.push(`${verdict.text}; only push if ${orrery(`up ${request.stack}`)} has adopted the clusters`);
  const takenBack = request.takenBack && verdict.kind !== "refused";
  const checked = { ...plan, unapplied };
  // Only a state that has answered lists the unapplied files.
  for (const precaution of [backUpBeforeRender, retainBeforeRender]) {
    const failure = await precaution(checked, unapplied && states, (text) => warnings.push(text));
    if (failure) throw new Error(`${failure}. Nothing was written`);
  }
  return renderChecked({ ...request, takenBack }, project, checked, warnings);
}

/**
 * Checks that `up` has adopted the clusters, as `--taken-back` claims. If that cannot be checked, the caller trusts the
 * option, because a CI job that only renders has no credentials.
 */
async function takenBackVerdict({ stack, to }: RenderRequest, plan: RenderPlan, states?: States): Promise<Verdict> {
  const files = Object.values(filesToKeep(noLongerRendered(to, plan.part), plan.managed, false));
  if (files.length === 0) return allowed;
  const { keptFilesVerdict, unchecked } = await import("./render/gitops-handover.ts");
  if (!states) return unchecked(stack, "this checkout has no state");
  const seen = await states(async (read) => keptFilesVerdict(stack, files, await read(stack)));
  return seen.isKnown ? seen.value : unchecked(stack, seen.reason);
}

/** A job that only renders must not install Pulumi or create a backend. */
function hasState({ lab = false }: RenderRequest, project: string): boolean {
  const hasBackend = !lab && (process.env.PULUMI_BACKEND_URL || process.env.PULUMI_ACCESS_TOKEN);
  return Boolean(hasBackend) || existsSync(foldersOf(project, lab).work);
}

async function askCluster(
  request: RenderRequest,
  project: string,
  plan: RenderPlan,
  warn: (text: string) => void,
): Promise<{ problem?: string; unapplied?: string[]; doubt?: string }> {
  const { stack, folder, lab = false } = request;
  const withoutState =
    Object.keys(plan.earlier).length > 0 || hasClustersInGit(plan) ? { doubt: "this checkout has no state" } : {};
  if (!hasState(request, project)) return withoutState;
  // Imported on demand, because they load the engine.
  const { statesOf } = await import("./render/site-states.ts");
  const { hazardsVerdict, lastingRefusals, prunedDataVerdicts, unappliedFiles, usedObjectsVerdict } = await import(
    "./render/live-guards.ts"
  );
  const { runRequest } = await import("../../../cli/run/run.ts");
  const { openTerminal } = await import("../../../cli/progress/terminal.ts");
  const { prepare } = await import("../../../cli/context/prepare.ts");
  const seen = await statesOf(
    request,
    project,
  )(async (read) => {
    const deployed = await read(stack);
    // Treat an empty backend as "no state" instead of "not deployed", because it may be the wrong backend.
    if (!deployed.hasSecrets && (await read(sharedStack)).resources.isEmpty) return undefined;
    const verdicts = await prunedDataVerdicts(plan, changesIn(request.to, plan.part), deployed);
    const used = await usedObjectsVerdict(plan, deployed, project, warn);
    const [problem, doubt] = [
      reasonsIn([...verdicts, used, await hazardsVerdict(plan, deployed)].filter(stopsRun)),
      (reasonsIn(verdicts) && "its volumes or Applications cannot be read") || reasonsIn([used]),
    ];
    return { isDeployed: deployed.hasSecrets, problem, doubt, unapplied: await unappliedFiles(plan, deployed) };
  });
  if (!seen.isKnown) return { doubt: seen.reason };
  if (!seen.value?.isDeployed || seen.value.problem) return seen.value ?? withoutState;
  const preview = { verb: "preview" as const, stacks: [stack], folder, lab, json: request.json, parallel: 1 };
  const { options } = openTerminal(preview);
  const outcome = await observe(async () => {
    if (!lab) await prepare({ folder, lab });
    return runRequest(preview, options);
  });
  options.stop.run.throwIfAborted();
  if (!outcome.isKnown) return { ...seen.value, doubt: outcome.reason };
  const { verdicts = [], failure, skipped } = outcome.value?.stacks.find((each) => each.stack === stack) ?? {};
  // Only a guard's refusal stops `render`. Another failure may only mean that a host is unreachable.
  const problem = reasonsIn(lastingRefusals(verdicts).filter(({ guard }) => guard));
  const doubt = seen.value.doubt || failure?.causes[0]?.message || (skipped && `skipped, ${skipped}`);
  return { ...seen.value, problem, doubt };
}
