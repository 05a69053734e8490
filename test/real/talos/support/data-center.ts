import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { foldersOf } from "../../../../src/cli/project/folders.ts";
import type { RunOutcome, StackOutcome } from "../../../../src/cli/summary/outcome.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { openCommand } from "../../../../src/lab/command/index.ts";
import { openLab, siteOf } from "../../../../src/lab/lab.ts";
import { serveProvider } from "../../../../src/lab/protocol/serve.ts";
import { nodeFlags } from "../../../../tools/node-flags.ts";
import { describeDriver, type Extra } from "./driver.ts";
import { openFactoryMirror } from "./factory-mirror.ts";
import { installedPlugin, linkPlugin, wrapTalosPlugin } from "./plugins.ts";
import { Power } from "./power.ts";
import { talosForRealNodes, withoutAddons } from "./providers.ts";
import { linkTools, pathWithoutAddons } from "./tools.ts";

const cliMain = join(import.meta.dirname, "../../../../src/cli/main.ts");

export type DataCenter = Awaited<ReturnType<typeof openDataCenter>>;

/**
 * Opens the lab's Proxmox VE with a real node for each VM. The Orrery CLI runs as it does on real hosts: without
 * `--lab`, in real time, and with the real `talosctl` and `kubectl`.
 * @param folder with the stack files
 * @param extras of the nodes. With `cilium` or `addons`, the real Kubernetes provider installs the add-ons from their real charts
 */
export async function openDataCenter(folder: string, talos: string, extras: readonly Extra[]) {
  const lab = await openLab({ folder: join(folder, "data-center"), site: siteOf(readStackFiles(folder)) });
  const state = join(folder, "state");
  mkdirSync(state, { recursive: true });
  const { ORRERY_LAB: _tools, ORRERY_POLL_INTERVAL_MS: _time, PATH: _path, ...services } = lab.env;
  const env: Record<string, string> = {
    ...services,
    PULUMI_BACKEND_URL: pathToFileURL(state).href,
    PULUMI_CONFIG_PASSPHRASE: "test",
  };
  const { factory, registry, kubernetesProvider } = await describeDriver();
  const installers = factory ?? registry;
  const mirror = installers ? await openFactoryMirror(installers, lab, !factory) : undefined;
  if (mirror) env.ORRERY_IMAGE_MIRROR = mirror.url;
  else env.ORRERY_TOOLS = linkTools(join(folder, "wrapped-tools"));
  const runsAddons = extras.includes("cilium") || extras.includes("addons");
  if (runsAddons) delete env.ORRERY_CHART_MIRROR;
  else env.PATH = pathWithoutAddons(join(folder, "bin"));
  const command = openCommand(lab.world, { ...process.env, ...env });
  const providers = lab.providers.map((provider) => {
    if (provider.name === "talos") return talosForRealNodes(provider, talos);
    if (provider.name === "kubernetes") return withoutAddons(provider);
    return provider.name === "command" ? command.provider : provider;
  });
  const served = await Promise.all(providers.map((provider) => serveProvider(provider, lab.world)));
  const attachments = providers.flatMap((provider, index) => {
    const [attachment, home] = [served[index]?.attachment ?? "", env.PULUMI_HOME ?? ""];
    const isRequired = runsAddons && provider.name === "kubernetes";
    const program = isRequired
      ? (kubernetesProvider ?? installedPlugin(provider))
      : ["talos", "command"].includes(provider.name) && installedPlugin(provider);
    if (isRequired && !program) throw new Error(`run: pulumi plugin install resource kubernetes ${provider.version}`);
    if (!program) return [attachment];
    console.log(`The ${provider.name} provider is ${program}.`);
    if (provider.name !== "talos") linkPlugin(home, provider, program);
    else wrapTalosPlugin(home, provider, program, attachment.slice("talos:".length));
    return [];
  });
  env.PULUMI_DEBUG_PROVIDERS = attachments.join(",");
  const power = new Power(lab.world, extras);
  let isClosed = false;
  /** Runs the Orrery CLI, the site's own if it has one, and returns its JSON. Its progress goes to the terminal. */
  async function runCommand(line: string) {
    const installed = join(folder, "node_modules/.bin/orrery");
    const cli = existsSync(installed) ? [installed] : [...nodeFlags, cliMain];
    const child = spawn(process.execPath, [...cli, ...line.split(" "), "--json", "--folder", folder], {
      cwd: existsSync(installed) ? folder : undefined,
      env: { ...process.env, ...env },
      stdio: ["ignore", "pipe", "inherit"],
    });
    const [output] = await Promise.all([text(child.stdout), once(child, "close")]);
    return JSON.parse(output || "{}");
  }
  return {
    env,
    command: runCommand,
    nodes: () => [...power.nodes.values()],
    /** Runs the Orrery CLI, and returns the result of its last stack. */
    async orrery(line: string): Promise<StackOutcome> {
      const output: RunOutcome = await runCommand(line);
      const outcome = output.stacks?.at(-1);
      if (!outcome) throw new Error(`${line} ended without a result: ${JSON.stringify(output)}`);
      return outcome;
    },
    /** Runs the Pulumi CLI in the project's folder. Its output also goes to the terminal. */
    async pulumi(line: string): Promise<{ ok: boolean; output: string }> {
      const child = spawn("pulumi", [...line.split(" "), "--non-interactive", "--color", "never"], {
        cwd: folder,
        env: { ...process.env, ...env, PULUMI_SKIP_UPDATE_CHECK: "1" },
        stdio: ["ignore", "pipe", "pipe"],
      });
      let output = "";
      for (const stream of [child.stdout, child.stderr]) {
        stream.setEncoding("utf8").on("data", (part: string) => {
          output += part;
          process.stderr.write(part);
        });
      }
      const [code] = await once(child, "close");
      return { ok: code === 0, output };
    },
    /** Returns an output of a stack. */
    async output(stack: string, name: string): Promise<string> {
      const args = ["stack", "output", name, "--show-secrets", "--stack", stack];
      const { work } = foldersOf(folder, false);
      const options = { cwd: existsSync(work) ? work : folder, env: { ...process.env, ...env } };
      return (await promisify(execFile)("pulumi", args, options)).stdout;
    },
    /** The nodes keep running. */
    async close(): Promise<void> {
      if (isClosed) return;
      isClosed = true;
      await power.close();
      for (const part of [command, mirror, ...served]) part?.close();
      await lab.close();
    },
  };
}
