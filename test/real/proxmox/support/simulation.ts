/** Simulates Talos and Kubernetes for a site that keeps its own endpoints, tokens, certificates and backend. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { foldersOf } from "../../../../cli/project/folders.ts";
import { readStackFiles } from "../../../../config/load.ts";
import { openCommand } from "../../../../lab/command/index.ts";
import { openLab, siteOf } from "../../../../lab/lab.ts";
import type { LabProvider } from "../../../../lab/protocol/provider.ts";
import { serveProvider } from "../../../../lab/protocol/serve.ts";
import { simulated, withRealFactory } from "./environment.ts";

/** @param follow gives the VMs their nodes */
export async function openSimulation(
  folder: string,
  factory: string,
  shell: NodeJS.ProcessEnv,
  follow: () => Promise<unknown>,
) {
  const lab = await openLab({ folder: join(folder, "../data-center"), site: siteOf(readStackFiles(folder)) });
  const env: NodeJS.ProcessEnv = {
    ...shell,
    ...Object.fromEntries(Object.entries(lab.env).filter(([name]) => !simulated.test(name))),
    // No relay waits for the tasks of the hosts.
    ORRERY_POLL_INTERVAL_MS: "500",
  };
  const command = openCommand(lab.world, env);
  const providers = lab.providers.flatMap((provider) => {
    if (provider.name === "talos") return following(withRealFactory(provider, factory), follow);
    return provider.name === "proxmoxve" ? [] : provider.name === "command" ? command.provider : provider;
  });
  const served = await Promise.all(providers.map((provider) => serveProvider(provider, lab.world)));
  env.PULUMI_DEBUG_PROVIDERS = served.map(({ attachment }) => attachment).join(",");
  const timer = setInterval(() => follow().catch(() => {}), 3000);
  // The lab's providers run commands and read charts by relative paths.
  const [{ work }, previous] = [foldersOf(folder, false), process.cwd()];
  mkdirSync(work, { recursive: true });
  process.chdir(work);
  return {
    env,
    lab,
    async close(): Promise<void> {
      clearInterval(timer);
      process.chdir(previous);
      for (const part of [command, ...served]) part.close();
      await lab.close();
    },
  };
}

/** In the lab's virtual time, the provider would give up before a new VM is noticed. */
function following(talos: LabProvider, follow: () => Promise<unknown>): LabProvider {
  const resources = Object.entries(talos.resources).map(([token, resource]) => {
    const create: typeof resource.create = (inputs, context) => follow().then(() => resource.create(inputs, context));
    return [token, { ...resource, create }];
  });
  return { ...talos, resources: Object.fromEntries(resources) };
}
