/** Runs the commands that a user types, so that none of them outlives the test or uses the user's own site. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { installedCommand } from "../../../src/cli/init/package/install.ts";
import { projectFolder, pulumiHome } from "../../../src/setup/places.js";

export interface Invocation {
  args: string[];
  /** The site, or the clone. */
  cwd: string;
  env: NodeJS.ProcessEnv;
  signal: AbortSignal;
  onOutput(text: string, stream: "stdout" | "stderr"): void;
}

/** Returns the exit code. */
export type RunOrrery = (invocation: Invocation) => Promise<number>;

/**
 * Runs its arguments, and ends their process group when its input closes, which also happens if the test is killed.
 * After the second interrupt, Pulumi stops without waiting, and ends its plugins.
 */
const supervisor = `exec 3<&0
(cat <&3; kill -INT 0; sleep 2; kill -INT 0; sleep 20; kill -KILL 0) >/dev/null 2>&1 &
exec "$@" </dev/null 3<&-`;

export const runOrrery: RunOrrery = async ({ args, cwd, env, signal, onOutput }) => {
  signal.throwIfAborted();
  const program = join(cwd, cwd === projectFolder ? "tools/orrery.js" : installedCommand);
  const child = spawn("sh", ["-c", supervisor, "sh", process.execPath, program, ...args], { cwd, env, detached: true });
  const stop = () => child.stdin.destroy();
  signal.addEventListener("abort", stop);
  for (const stream of ["stdout", "stderr"] as const) {
    child[stream].setEncoding("utf8").on("data", (text: string) => onOutput(text, stream));
  }
  child.on("exit", () => {
    try {
      process.kill(-Number(child.pid), "SIGKILL");
    } catch {
      // The supervisor has already ended the group.
    }
    // A tool in another process group can keep the pipes open.
    setTimeout(() => [child.stdout, child.stderr].map((stream) => stream.destroy()), 5000).unref();
  });
  const [code] = await once(child, "close").finally(() => signal.removeEventListener("abort", stop));
  return code ?? 130;
};

/** Variables that select another host, backend, cluster or folder, or that change a run. The provider also reads `PM_VE_`. */
const ofUser =
  /^((PROXMOX_VE|PM_VE|PULUMI|ORRERY)_|(KUBE|TALOS)CONFIG$|INIT_CWD$|npm_(?!config_)|npm_config_local_prefix$)/;

/** Those of them that only select the source of tools and downloads. */
const forDownloads =
  /^(ORRERY_(TOOLS|HELM|GITHUB|(CHART|HELM|IMAGE|KUBECTL)_MIRROR)|PULUMI_(PLUGIN_DOWNLOAD_URL_OVERRIDES|DISABLE_AUTOMATIC_PLUGIN_ACQUISITION|IGNORE_AMBIENT_PLUGINS|SKIP_UPDATE_CHECK))$/;

/** Returns the environment of the commands. Their temporary files, and Pulumi's logs and login, go into the folder. */
export function isolatedEnvironment(folder: string, env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const own = { PULUMI_HOME: join(folder, "pulumi"), TMPDIR: join(folder, "tmp") };
  for (const each of Object.values(own)) mkdirSync(each);
  for (const downloads of ["plugins", "versions"]) {
    mkdirSync(join(pulumiHome(env), downloads), { recursive: true });
    symlinkSync(resolve(pulumiHome(env), downloads), join(own.PULUMI_HOME, downloads));
  }
  const kept = Object.entries(env).filter(([name]) => !ofUser.test(name) || forDownloads.test(name));
  return { ...Object.fromEntries(kept), ...own };
}
