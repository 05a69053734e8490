/** The steps of the generated workflows. They are part of the package, so that an update of Orrery brings their fixes. */
import { errorCommand } from "../../config/annotations.ts";
import { clusterSchema } from "../../config/cluster.ts";
import { readStackFiles } from "../../config/load.ts";
import { strictVariable } from "../../model/preview-variables.ts";
import { sharedStack } from "../../program/names.ts";
import { exitCodes } from "../command-line/command.ts";
import { readProgramOffline } from "../context/read-program.ts";
import { projectFolder } from "../project/folders.ts";
import { Commands, type Result } from "./commands.ts";
import { addSummary, postComment, StepError, setOutput } from "./github.ts";
import { readStages } from "./site-stages.ts";
import { promotedClusters } from "./stages.ts";
import { keepingSnapshots, requireCurrentSettings, requirePassphrase } from "./workspace.ts";

interface Options {
  push: boolean;
  comment?: string;
  lab: boolean;
  folder?: string;
}

interface Job extends Options {
  names: string[];
  commands: Commands;
}

const steps = { plan, deploy, up, health, preview, review, drift, drill };

export const stepNames = Object.keys(steps) as (keyof typeof steps)[];

/** @returns the exit code */
export async function runStep(name: keyof typeof steps, names: string[], options: Options): Promise<number> {
  try {
    return await steps[name]({ ...options, names, commands: new Commands(options) });
  } catch (error) {
    if (!(error instanceof StepError)) throw error;
    process.stderr.write(errorCommand(error.message));
    return exitCodes.failed;
  }
}

/** Validates the stack files and the names of a promotion before anything is deployed, and lists the jobs. */
async function plan(job: Job): Promise<number> {
  const code = summarize(await validate(job));
  if (code !== exitCodes.ok) return code;
  const stages = await readStages(projectFolder(job), true);
  const production = promotedClusters(stages, job.names.join(" "));
  setOutput("staging", stages.staging);
  setOutput("production", production);
  return exitCodes.ok;
}

async function deploy(job: Job): Promise<number> {
  if (job.lab) return up(job);
  const [project, stack] = [projectFolder(job), job.names[0] as string];
  await requireCurrentSettings(project, stack);
  requirePassphrase(project, [stack]);
  return keepingSnapshots(project, stack, () => up(job));
}

/** Runs `up` between two health checks. The cluster itself is only checked afterwards, so that `up` can repair it. */
async function up(job: Job): Promise<number> {
  const stack = job.names[0] as string;
  const { staging, production } = await readStages(projectFolder(job));
  // Days can pass between the staging job and an approval, or a rerun of this job.
  if (production.includes(stack) && staging.length > 0)
    await requireHealth(job, staging, `${stack} was not deployed, because staging is not healthy; repair it first`);
  const { code } = await job.commands.run("up", ...upFlags(job.push), "--", stack);
  if (code === exitCodes.ok && stack !== sharedStack)
    await requireHealth(job, [stack], `${stack} was deployed, but is not healthy; the log has the causes`);
  return code;
}

/** `--exclusive` relies on the concurrency group of the stack's jobs. */
export function upFlags(push: boolean): string[] {
  return ["--only", "--exclusive", ...(push ? ["--push"] : [])];
}

async function requireHealth(job: Job, clusters: string[], failure: string): Promise<void> {
  const { code } = await job.commands.run("ci", "health", "--", ...clusters);
  if (code !== exitCodes.ok) throw new StepError(job.commands.isCancelled ? "the job was cancelled" : failure);
}

/** Waits like `status --wait --strict`, but ignores backups. A deployment cannot fix those, and the drill tests them. */
async function health({ names, lab, folder, commands }: Job): Promise<number> {
  const [{ prepare }, { interruptible }, { perform }, { stackRequest }, { waitForHealth }] = await Promise.all([
    import("../context/prepare.ts"),
    import("../progress/result.ts"),
    import("../run/perform.ts"),
    import("../run/stack-options.ts"),
    import("../run/status/wait-for-health.ts"),
  ]);
  await readProgramOffline(projectFolder({ folder }), names);
  const { clusters } = readStackFiles(projectFolder({ folder }));
  const seconds = Math.max(
    0,
    ...names.map(
      (name) => (clusters[name]?.rollout ?? clusterSchema.shape.rollout.parse(undefined)).healthTimeoutSeconds,
    ),
  );
  const request = stackRequest("status", { names, options: { lab, folder, json: false } });
  await prepare(request, undefined, false);
  if (commands.isCancelled) return exitCodes.failed;
  return perform(request, (terminal) => waitForHealth(request, seconds, interruptible(terminal), "add-ons"));
}

/** Previews a promotion. The run has already deployed `shared`. */
async function preview(job: Job): Promise<number> {
  const clusters = promotedClusters(await readStages(projectFolder(job)), job.names.join(" "));
  // A refusal that `up --push` can resolve must not block the repair of a cluster.
  process.env[strictVariable] = "certain";
  return summarize(await previewStacks(job, "--only", "--", ...clusters));
}

/** Previews a pull request. Errors and refusals get a comment too. */
async function review(job: Job): Promise<number> {
  let result: Result | undefined;
  try {
    const validation = await validate(job);
    result = validation.code === exitCodes.ok ? await previewStacks(job) : validation;
    return summarize(result);
  } finally {
    const text = result?.text || "## Orrery: ❌ the preview did not run; see the log of the check";
    // After a cancellation, a newer run writes the comment.
    if (job.comment !== undefined && !job.commands.isCancelled) await postComment(job.comment, text);
  }
}

async function drift(job: Job): Promise<number> {
  return summarize(await runWithState(job, "drift", "--strict", "--allow-undeployed", "--format", "markdown"));
}

async function drill(job: Job): Promise<number> {
  return summarize(await runWithState(job, "drill"));
}

function validate({ commands }: Job): Promise<Result> {
  return commands.run("validate", "--format", "markdown");
}

function previewStacks(job: Job, ...words: string[]): Promise<Result> {
  return runWithState(job, "preview", ...(job.push ? ["--push"] : []), "--format", "markdown", ...words);
}

function runWithState(job: Job, command: string, ...words: string[]): Promise<Result> {
  if (!job.lab) requirePassphrase(projectFolder(job));
  return job.commands.run(command, ...words);
}

function summarize({ code, text }: Result): number {
  addSummary(text);
  return code;
}
