/**
 * Plugins of the providers. Pulumi would download them during the first `up`, through GitHub's API with its rate limit.
 * The files of a release have no such limit.
 * Source: github.com/pulumi/pulumi, v3.279.0: sdk/go/common/workspace/plugins.go.
 */

import { existsSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import path from "node:path";
import { inTests } from "./in-tests.ts";
import { pulumiHome, toolsFolder } from "./places.js";
import { findOnPath } from "./programs.ts";
import type { Task } from "./progress.ts";
import { type Asset, downloadAsset } from "./release.ts";
import { runQuietly, SetupError } from "./run-quietly.ts";

type Plugin = { name: string; version: string; repository: string };

/** Repositories on GitHub, by the SDK that names the plugin and its version. */
const repositories = {
  "@muhlba91/pulumi-proxmoxve": "muhlba91/pulumi-proxmoxve",
  "@pulumi/command": "pulumi/pulumi-command",
  "@pulumi/kubernetes": "pulumi/pulumi-kubernetes",
  "@pulumiverse/talos": "pulumiverse/pulumi-talos",
};

/** Returns the plugins that are neither installed, nor on the PATH, nor already running. */
export function missingPlugins(env: NodeJS.ProcessEnv): Plugin[] {
  const require = createRequire(import.meta.url);
  const running = (env.PULUMI_DEBUG_PROVIDERS ?? "").split(",").map((entry) => entry.split(":")[0]?.trim());
  return Object.entries(repositories).flatMap(([sdk, repository]) => {
    const { name, version } = require(`${sdk}/package.json`).pulumi;
    const folder = path.join(pulumiHome(env), "plugins", `resource-${name}-v${version}`);
    const isInstalled = existsSync(folder) && !existsSync(`${folder}.partial`);
    const isOnPath = !isTrue(env.PULUMI_IGNORE_AMBIENT_PLUGINS) && findOnPath(`pulumi-resource-${name}`, env);
    return isInstalled || isOnPath || running.includes(name) ? [] : [{ name, version, repository }];
  });
}

/**
 * Returns tasks for the missing plugins. A failure stops nothing, because not every command needs every plugin.
 * @param env in which the Pulumi CLI is found
 * @param cwd of the CLI
 */
export function planPlugins(env: NodeJS.ProcessEnv, cwd: string): Task[] {
  // With these variables, the user has decided where plugins come from.
  if (isTrue(env.PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION) || env.PULUMI_PLUGIN_DOWNLOAD_URL_OVERRIDES) return [];
  if (env[inTests]) return [];
  return missingPlugins(env).map((plugin) => ({
    title: `plugin ${plugin.name} ${plugin.version}`,
    async run(report, signal, note) {
      const asset = assetOf(plugin);
      const archive = path.join(toolsFolder(env), `${process.pid}-${asset.name}`);
      try {
        report("downloading");
        const verified = await downloadAsset(asset, archive, env, signal);
        // A mirror can have the archives alone, and Pulumi would download the same file without a checksum.
        const { failure } = verified.lacksChecksum
          ? await downloadAsset({ ...asset, checksums: undefined }, archive, env, signal)
          : verified;
        if (failure) return `is not available: ${failure}`;
        // The CLI would install any other file as the program of the plugin, such as the login page of a proxy.
        if (!isGzip(archive)) return `is not available: the server's answer for ${asset.name} is not an archive`;
        if (verified.lacksChecksum) note?.(`warning: not verified: ${verified.failure}`);
        const args = ["plugin", "install", "resource", plugin.name, plugin.version, "--exact", "--file", archive];
        return await runQuietly("pulumi", args, { cwd, env, signal, what: `installing ${asset.name}` });
      } catch (error) {
        if (signal.aborted || !(error instanceof SetupError)) throw error;
        return `is not available: ${error.message}`;
      } finally {
        rmSync(archive, { force: true });
      }
    },
  }));
}

/**
 * Returns the file of a plugin's release for this machine, and the list of its checksums.
 * Source: `.goreleaser.yml` of each repository, and `.github/workflows/publish.yml` of pulumiverse/pulumi-talos.
 */
export function assetOf({ name, version, repository }: Plugin): Required<Asset> {
  const system = `${process.platform}-${process.arch === "x64" ? "amd64" : process.arch}`;
  const checksums = `pulumi-${name}_${version}_checksums.txt`;
  return { repository, tag: `v${version}`, name: `pulumi-resource-${name}-v${version}-${system}.tar.gz`, checksums };
}

function isGzip(file: string): boolean {
  return readFileSync(file).toString("hex", 0, 3) === "1f8b08";
}

/** @param value of a variable of Pulumi */
function isTrue(value = ""): boolean {
  return /^(1|true)$/i.test(value);
}
