import { orrery } from "../config/command-name.ts";
import { fittingHelm, planHelm, recentHelmFailure } from "../setup/helm.ts";

/** The path of Helm 3, or the reason why there is none, with a remedy. */
export type HelmLookup = { program: string; reason?: undefined } | { program?: undefined; reason: string };

type Progress = (line: string) => void;

const lookups = new Map<string, Promise<HelmLookup>>();

/**
 * Finds Helm, and installs it if it is missing. That can take minutes, so call it only with a chart to render. Never
 * throws. After a failed installation, it does not try again for a day.
 */
export function findHelm(env: NodeJS.ProcessEnv = process.env, onProgress: Progress = print): Promise<HelmLookup> {
  const key = JSON.stringify([env.ORRERY_HELM, env.ORRERY_TOOLS, env.HOME, env.PATH]);
  const lookup = lookups.get(key) ?? lookUp(env, onProgress).catch((error: Error) => missing(error.message));
  lookups.set(key, lookup);
  return lookup;
}

/** Makes this process and its children use Helm only if it is already installed. */
export function skipHelmInstallation(env: NodeJS.ProcessEnv = process.env): void {
  env.ORRERY_SKIP_HELM_INSTALLATION = "1";
}

async function lookUp(env: NodeJS.ProcessEnv, onProgress: Progress): Promise<HelmLookup> {
  let plan = await planHelm(env);
  if (plan.task && !env.ORRERY_SKIP_HELM_INSTALLATION && !recentHelmFailure(env)) {
    onProgress(`one-time set-up: ${plan.task.title} (${plan.task.expected})`);
    const stopped = new AbortController();
    const stop = (): void => stopped.abort();
    process.once("exit", stop);
    await plan.task.run(() => {}, stopped.signal).finally(() => process.off("exit", stop));
    plan = await planHelm(env);
  }
  if (plan.program) return { program: plan.program };
  return plan.reason ? { reason: plan.reason } : missing(recentHelmFailure(env));
}

function missing(cause?: string): HelmLookup {
  const why = cause ? ` (${cause.split("\n")[0]})` : "";
  return { reason: `Helm is not installed${why}; run \`${orrery("setup")}\`, or put ${fittingHelm} on the PATH` };
}

function print(line: string): void {
  process.stderr.write(`${line}\n`);
}
