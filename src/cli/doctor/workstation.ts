/** Checks the tools of this machine, and its access to the backend of Pulumi. */

import { execFile } from "node:child_process";
import { accessSync, constants } from "node:fs";
import { delimiter, resolve } from "node:path";
import { promisify } from "node:util";
import { cliWithoutStack, orrery } from "../../config/command-name.ts";
import { talosctlProblem } from "../../program/guards/nodes/missing-talosctl.ts";
import { fittingHelm, planHelm, recentHelmFailure } from "../../setup/helm.ts";
import { kubectlOnPath } from "../../setup/kubectl.ts";
import { assetOf, missingPlugins } from "../../setup/plugins.ts";
import { talosctlProgram } from "../../util/required-tools.ts";
import { cliOverrides } from "../backend/cli-settings.ts";
import { localBackendProblem } from "../backend/local-backend.ts";
import { localPackageProblem } from "../project/local-package.ts";
import { type Diagnosis, error, type Planned, warning } from "./findings.ts";

export function checkTools({ files, plans }: Planned, path = process.env.PATH ?? ""): Diagnosis[] {
  const isBuilt = Object.values(files.shared.releases).some(({ image }) => image.source === "imager");
  const forImages = (tool: string) => ({ tool, purpose: "builds own images", hint: `install ${tool}` });
  const tools = [
    { tool: "pulumi", purpose: "deploys the stacks", hint: orrery("setup") },
    { tool: "kubectl", purpose: "checks and drains nodes", hint: "install it: kubernetes.io/docs/tasks/tools" },
    ...Object.values(plans).map(({ facts: { release } }) => ({
      tool: talosctlProgram(release.talos),
      purpose: `operates nodes with Talos ${release.talos}`,
      hint: orrery("setup"),
    })),
    ...(isBuilt ? ["docker", "crane"].map(forImages) : []),
  ];
  const missing = tools
    .filter(({ tool }) => !path.split(delimiter).some((folder) => isExecutable(resolve(folder, tool))))
    .map(({ tool, purpose, hint }) => error(`${tool}, which ${purpose}, is not on the PATH`, hint));
  if (missing.some(({ message }) => message.startsWith("talosctl"))) return missing;
  const unsuitable = Object.values(plans).flatMap(({ facts }) => talosctlProblem(facts.release.talos) ?? []);
  return [...missing, ...unsuitable.map(({ message, hint }) => error(message, hint))];
}

/** Checks the plugins and tools that setup skips if their download fails. The lab needs none of them. */
export async function checkDownloads(folder: string, env: NodeJS.ProcessEnv = process.env): Promise<Diagnosis[]> {
  if (env.ORRERY_LAB) return [];
  const findings = missingPlugins(env).map((plugin) => {
    const { repository, name: file } = assetOf(plugin);
    return warning(
      `the plugin ${plugin.name} ${plugin.version} is not installed, so \`up\` fails unless Pulumi can download it`,
      `run \`${orrery("setup")}\`, or copy its file from github.com/${repository}/releases and run ` +
        `\`${cliWithoutStack("pulumi")} plugin install resource ${plugin.name} ${plugin.version} --file ${file}\``,
    );
  });
  findings.push(...(await checkHelm(env)));
  const local = localPackageProblem(folder);
  if (local) findings.push(warning(local.message, local.hint));
  const kubectl = await kubectlOnPath(env, folder);
  if (!kubectl || kubectl.works) return findings;
  const hint =
    "select a version for this folder in your version manager, or install it: kubernetes.io/docs/tasks/tools";
  return [error(`${kubectl.file} does not run in ${folder}`, hint), ...findings];
}

/** A missing Helm is only a problem if the first preview cannot install it. */
export async function checkHelm(env: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
  const { task, reason } = await planHelm(env);
  const effect = "previews do not look inside charts";
  if (reason && env.ORRERY_HELM && env.ORRERY_HELM !== "none") {
    return [warning(`${effect}: ${reason}`, "correct or remove ORRERY_HELM")];
  }
  const failure = task && recentHelmFailure(env)?.split("\n")[0];
  const hint = `run \`${orrery("setup")}\`, or put ${fittingHelm} on the PATH`;
  return failure ? [warning(`Helm is not installed, so ${effect}: ${failure}`, hint)] : [];
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

/** @param hasKeyService whether all stacks name a secrets provider, so that none needs a passphrase */
export async function checkBackend(folder: string, hasKeyService: boolean): Promise<Diagnosis[]> {
  // The lab has a copy of the project file, but its own backend.
  const problem = process.env.ORRERY_LAB ? undefined : localBackendProblem(folder);
  if (problem) return [error(problem.message, problem.hint)];
  let url: string;
  try {
    ({ url } = await pulumiJson<{ url: string }>(["whoami"], folder));
  } catch (reason) {
    const hint = `run \`${cliWithoutStack("pulumi")} login\` or \`${cliWithoutStack("pulumi")} login file://<folder>\`, or set PULUMI_BACKEND_URL`;
    return [error(`Pulumi has no backend for the state: ${(reason as Error).message}`, hint)];
  }
  const { PULUMI_CONFIG_PASSPHRASE: passphrase, PULUMI_CONFIG_PASSPHRASE_FILE: file } = process.env;
  if (/^https?:/.test(url) || hasKeyService || passphrase !== undefined || file) return [];
  const hint = "set PULUMI_CONFIG_PASSPHRASE_FILE to a file with the passphrase";
  return [warning("the state is encrypted with a passphrase, which only the Pulumi CLI can ask for", hint)];
}

/** Runs the Pulumi CLI, which needs the passphrase and tokens that other tools do not get. @throws Error with its reason */
export async function pulumiJson<T>(args: string[], cwd: string): Promise<T> {
  const options = { cwd, env: { ...process.env, ...cliOverrides() }, timeout: 60_000 };
  const { stdout } = await promisify(execFile)("pulumi", [...args, "--json", "--non-interactive"], options).catch(
    ({ stderr, message }: Error & { stderr?: string }) => {
      throw new Error((stderr?.trim() || message).replace(/^error: /, "").split("\n")[0]);
    },
  );
  return JSON.parse(stdout);
}
