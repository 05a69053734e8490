import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { readStackFiles } from "../../../config/load.ts";
import { foldersOf } from "../../../fleet/folders.ts";
import type { FleetOutcome, StackOutcome } from "../../../fleet/outcome.ts";
import { openCommand } from "../../../lab/command/index.ts";
import { openLab, siteOf } from "../../../lab/lab.ts";
import { serveProvider } from "../../../lab/protocol/serve.ts";
import { nodeFlags } from "../../../tools/node-flags.js";
import { Power } from "./power.ts";
import { talosForRealNodes, withoutAddons } from "./providers.ts";

const fleet = join(import.meta.dirname, "../../../fleet/main.ts");

export type DataCenter = Awaited<ReturnType<typeof openDataCenter>>;

/**
 * Opens the lab's Proxmox VE with a real node for each VM. The fleet program runs as it does on real hosts: without
 * `--lab`, in real time, and with the real `talosctl` and `kubectl`.
 * @param folder with the stack files
 */
export async function openDataCenter(folder: string, talos: string, canUpgrade: boolean) {
  const lab = await openLab({ folder: join(folder, "data-center"), site: siteOf(readStackFiles(folder)) });
  const state = join(folder, "state");
  mkdirSync(state, { recursive: true });
  const { ORRERY_LAB: _tools, ORRERY_POLL_INTERVAL_MS: _time, PATH: _path, ...services } = lab.env;
  const env: Record<string, string> = {
    ...services,
    PULUMI_BACKEND_URL: pathToFileURL(state).href,
    PULUMI_CONFIG_PASSPHRASE: "test",
  };
  const command = openCommand(lab.world, { ...process.env, ...env });
  const providers = lab.providers.map((provider) => {
    if (provider.name === "talos") return talosForRealNodes(provider, talos, canUpgrade);
    if (provider.name === "kubernetes") return withoutAddons(provider);
    return provider.name === "command" ? command.provider : provider;
  });
  const served = await Promise.all(providers.map((provider) => serveProvider(provider, lab.world)));
  env.PULUMI_DEBUG_PROVIDERS = served.map(({ attachment }) => attachment).join(",");
  const power = new Power(lab.world);
  /** Runs the fleet program, and returns its JSON. Its progress goes to the terminal. */
  async function runCommand(line: string) {
    const args = [...nodeFlags, fleet, ...line.split(" "), "--json", "--folder", folder];
    const child = spawn(process.execPath, args, {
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
    /** Runs the fleet program, and returns the result of its last stack. */
    async fleet(line: string): Promise<StackOutcome> {
      const output: FleetOutcome = await runCommand(line);
      const outcome = output.stacks?.at(-1);
      if (!outcome) throw new Error(`${line} ended without a result: ${JSON.stringify(output)}`);
      return outcome;
    },
    /** Returns an output of a stack. */
    async output(stack: string, name: string): Promise<string> {
      const args = ["stack", "output", name, "--show-secrets", "--stack", stack];
      const options = { cwd: foldersOf(folder, false).work, env: { ...process.env, ...env } };
      return (await promisify(execFile)("pulumi", args, options)).stdout;
    },
    /** The nodes keep running. */
    async close(): Promise<void> {
      await power.close();
      for (const part of [command, ...served]) part.close();
      await lab.close();
    },
  };
}
