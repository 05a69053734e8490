/** Prepares the checkout of a job. The job's last step deletes `.orrery`, and the next checkout all ignored files. */
import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmdirSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { homedir } from "node:os";
import { join, relative } from "node:path";
import { keyServiceOf } from "../../config/key-service.ts";
import { clusterStacksIn, stackFileName } from "../../config/load.ts";
import { realPath } from "../../config/locations.ts";
import { readText } from "../../config/text-file.ts";
import { sharedStack } from "../../program/names.ts";
import { gitInSite } from "../../util/git.ts";
import { missingCluster } from "../cluster-state/program-clusters.ts";
import { StepError, variable } from "./github.ts";

/** Git's patterns for the files that can have the arguments of a `Cluster`. */
const programFiles = ["Pulumi.yaml", "*.ts", "*.mts", "*.js", "*.mjs", ":!addons", ":!test"];

/**
 * @param clusters whose states the job opens, in addition to that of `shared`. @default all
 * @throws StepError if a stack has neither a KMS key nor a passphrase, because Pulumi would use an empty one for a new stack
 */
export function requirePassphrase(project: string, clusters?: string[]): void {
  if (process.env.PULUMI_ACCESS_TOKEN || process.env.PULUMI_CONFIG_PASSPHRASE) return;
  const stacks = [...new Set([sharedStack, ...(clusters ?? clusterStacksIn(project))])];
  const others = stacks.filter((stack) => {
    const file = join(project, stackFileName(stack));
    return !existsSync(file) || !keyServiceOf(stack, readText(file));
  });
  if (others.length === 0) return;
  const alternative =
    others.length < stacks.length
      ? `give ${others.join(", ")} a KMS key too; see docs/state.md#use-a-kms-as-the-secrets-provider`
      : "PULUMI_ACCESS_TOKEN for Pulumi Cloud";
  throw new StepError(`PULUMI_CONFIG_PASSPHRASE: set this secret, or ${alternative}`);
}

/** @throws StepError if the stack's settings have changed on the branch since the commit of this run */
export async function requireCurrentSettings(project: string, stack: string): Promise<void> {
  const branch = `refs/remotes/origin/${variable("GITHUB_REF_NAME")}`;
  const files = [...[sharedStack, stack].map(stackFileName), ...(missingCluster(project, stack) ? programFiles : [])];
  const { code, stderr } = await gitInSite(project, ["diff", "--quiet", "HEAD", branch, "--", ...files]);
  if (code === 0) return;
  if (code !== 1) throw new StepError(`cannot compare the commit of this run with ${branch}: ${stderr.trim()}`);
  const newest = (await gitInSite(project, ["rev-parse", branch])).stdout.trim();
  throw new StepError(
    `this run is for ${variable("GITHUB_SHA")}, but the branch is at ${newest}, and the settings of ${stack} have changed since; start a new run`,
  );
}

/**
 * Makes `.orrery/snapshots` a link to a new folder outside the workspace while `work` runs. An etcd snapshot can be the
 * only copy, and no step could move it after the runner was killed. The link stays for the upload of the artifact.
 */
export async function keepingSnapshots<T>(project: string, stack: string, work: () => Promise<T>): Promise<T> {
  const site = relative(realPath(variable("GITHUB_WORKSPACE")), realPath(project));
  const parent = join(homedir(), ".orrery", "snapshots", variable("GITHUB_REPOSITORY"), site);
  const link = join(project, ".orrery", "snapshots");
  for (const each of [parent, join(project, ".orrery")]) mkdirSync(each, { recursive: true, mode: 0o700 });
  const folder = mkdtempSync(join(parent, `${stack}-${variable("GITHUB_RUN_ID")}-`));
  // An earlier step of the job can have saved snapshots.
  if (lstatSync(link, { throwIfNoEntry: false })?.isDirectory()) cpSync(link, folder, { recursive: true });
  rmSync(link, { recursive: true, force: true });
  symlinkSync(folder, link);
  try {
    return await work();
  } finally {
    if (readdirSync(folder).length === 0) {
      rmSync(link);
      rmdirSync(folder);
    }
  }
}
