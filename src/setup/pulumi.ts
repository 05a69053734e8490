import { mkdirSync, renameSync, rmSync } from "node:fs";
import path from "node:path";
import { buildFromModule, downloadModules, type Source } from "./go.ts";
import { inTests, refuseInTests } from "./in-tests.ts";
import { oldestPulumi, pinnedPulumi, pulumiBinary, toolModule } from "./places.js";
import { findOnPath, isRunnable, versionOf } from "./programs.ts";
import type { Task } from "./progress.ts";
import type { Download } from "./release.ts";
import { type Asset, builtInstead, downloadAsset, isUnavailable } from "./release.ts";
import { runQuietly } from "./run-quietly.ts";
import { isAtLeast } from "./versions.ts";

/**
 * Finds the Pulumi CLI: the one on the PATH if it is new enough, otherwise the pinned version, which is downloaded, or
 * built if the release site is not available.
 * @param project folder in which the CLI will run
 * @returns `folder` must be first on the PATH
 */
export async function planPulumi(env: NodeJS.ProcessEnv, project?: string): Promise<{ folder?: string; task?: Task }> {
  const version = pinnedPulumi();
  const onPath = findOnPath("pulumi", env);
  if (onPath && isAtLeast(await versionOf(onPath, ["version"], env, project), oldestPulumi())) return {};
  const target = pulumiBinary(env, version);
  const folder = path.dirname(target);
  if (isRunnable(target)) return { folder };
  return {
    folder,
    task: {
      title: `Pulumi CLI ${version}`,
      expected: "a download, or a build of 4 to 10 minutes",
      async run(report, signal, note) {
        refuseInTests(`Pulumi CLI ${version}`, env);
        report("downloading");
        const { failure } = await download(version, target, env, signal);
        if (!failure) return;
        note?.(failure);
        await builtInstead(failure, buildFromModule({ ...sourceOf(version), target }, env, signal, report));
      },
    },
  };
}

/** Downloads the CLI's Go modules ahead of its build, if it is missing and its release is not available. */
export async function prefetchPulumi(env: NodeJS.ProcessEnv, signal: AbortSignal): Promise<void> {
  if (env[inTests] || !(await planPulumi(env)).task) return;
  const version = pinnedPulumi();
  if (await isUnavailable(assetOf(version), env, signal)) await downloadModules(sourceOf(version), env, signal);
}

/** Downloads the official release, which contains the CLI and its language hosts. */
async function download(
  version: string,
  target: string,
  env: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<Download> {
  const folder = path.dirname(target);
  const archive = `${folder}.${process.pid}.archive`;
  const asset = assetOf(version);
  const unpacked = `${folder}.${process.pid}.tmp`;
  try {
    const { failure } = await downloadAsset(asset, archive, env, signal);
    if (failure) return { failure };
    mkdirSync(unpacked, { recursive: true });
    const args = ["-xf", archive, "-C", unpacked, "--strip-components=1"];
    await runQuietly("tar", args, { cwd: unpacked, env, signal, what: `unpacking ${asset.name}` });
    rmSync(folder, { recursive: true, force: true });
    renameSync(unpacked, folder);
    return isRunnable(target) ? {} : { failure: `${asset.name} does not contain the CLI` };
  } finally {
    rmSync(archive, { force: true });
    rmSync(unpacked, { recursive: true, force: true });
  }
}

function assetOf(version: string): Required<Asset> {
  const system = process.platform === "win32" ? "windows" : process.platform;
  return {
    repository: "pulumi/pulumi",
    tag: `v${version}`,
    name: `pulumi-v${version}-${system}-${process.arch}.${system === "windows" ? "zip" : "tar.gz"}`,
    checksums: `pulumi-${version}-checksums.txt`,
  };
}

function sourceOf(version: string): Source & { ldflags: string } {
  return {
    module: toolModule("pulumi"),
    package: "github.com/pulumi/pulumi/pkg/v3/cmd/pulumi",
    ldflags: `-X github.com/pulumi/pulumi/sdk/v3/go/common/version.Version=v${version}`,
    alternative: `put pulumi >= ${oldestPulumi()} on the PATH`,
  };
}
