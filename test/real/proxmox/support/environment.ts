/** Connects the Orrery CLI to real hosts with the real provider, and to the lab for Talos and Kubernetes. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { foldersOf } from "../../../../cli/project/folders.ts";
import { readStackFiles } from "../../../../config/load.ts";
import { openCommand } from "../../../../lab/command/index.ts";
import { openLab, siteOf } from "../../../../lab/lab.ts";
import type { LabProvider } from "../../../../lab/protocol/provider.ts";
import { serveProvider } from "../../../../lab/protocol/serve.ts";
import { Nodes } from "./nodes.ts";
import { openRelay } from "./relay.ts";
import type { Target } from "./target.ts";

const schematicToken = "talos:imageFactory/schematic:Schematic";

/** Variables of the lab that would hide the real hosts, provider or Image Factory. */
export const simulated = /^(PROXMOX_VE_|ORRERY_(PROXMOX|IMAGE)_MIRROR|PULUMI_(HOME|DISABLE_AUTOMATIC))/;

export type Environment = Awaited<ReturnType<typeof openEnvironment>>;

/** @param folder with the stack files */
export async function openEnvironment(folder: string, target: Target) {
  const lab = await openLab({ folder: join(folder, "data-center"), site: siteOf(readStackFiles(folder)) });
  const nodes = new Nodes(target, lab.power);
  const relay = await openRelay(target, () => nodes.follow());
  // High availability starts and moves VMs without a request of the program.
  const timer = setInterval(() => nodes.follow().catch(() => {}), 5000);
  const state = join(folder, "state");
  mkdirSync(state, { recursive: true });
  const { ORRERY_PROXMOX_ADMIN_TOKEN: _admin, ...inherited } = process.env;
  const env: NodeJS.ProcessEnv = {
    ...inherited,
    ...Object.fromEntries(Object.entries(lab.env).filter(([name]) => !simulated.test(name))),
    PROXMOX_VE_ENDPOINT: relay.url,
    // The relay checks the certificate of the host.
    PROXMOX_VE_INSECURE: "true",
    PULUMI_BACKEND_URL: pathToFileURL(state).href,
    PULUMI_CONFIG_PASSPHRASE: "test",
  };
  const command = openCommand(lab.world, env);
  const providers = lab.providers.flatMap((provider) => {
    if (provider.name === "talos") return withRealFactory(provider, target.factory);
    return provider.name === "proxmoxve" ? [] : provider.name === "command" ? command.provider : provider;
  });
  const served = await Promise.all(providers.map((provider) => serveProvider(provider, lab.world)));
  env.PULUMI_DEBUG_PROVIDERS = served.map(({ attachment }) => attachment).join(",");
  // The lab's providers run commands and read charts by relative paths.
  const { work } = foldersOf(folder, false);
  mkdirSync(work, { recursive: true });
  const previous = process.cwd();
  process.chdir(work);
  return {
    env,
    nodes,
    world: lab.world,
    requests: relay.requests,
    async close(): Promise<void> {
      clearInterval(timer);
      process.chdir(previous);
      for (const part of [relay, command, ...served]) part.close();
      await lab.close();
    },
  };
}

/** Also registers schematics with the factory from which the hosts download. */
export function withRealFactory(talos: LabProvider, factory: string): LabProvider {
  const schematics = talos.resources[schematicToken];
  const create: typeof schematics.create = async (inputs, context) => {
    const { ok, status } = await fetch(new URL("/schematics", factory), { method: "POST", body: inputs.schematic });
    if (!ok) throw new Error(`${factory} has answered the schematic with the status ${status}`);
    return schematics.create(inputs, context);
  };
  return { ...talos, resources: { ...talos.resources, [schematicToken]: { ...schematics, create } } };
}
