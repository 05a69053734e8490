import { join } from "node:path";
import type { ProxmoxServer } from "../../config/host-groups.ts";
import { stackFileName } from "../../config/index.ts";
import { readText } from "../../config/text-file.ts";
import { ProxmoxApi } from "../../proxmox/api.ts";
import { stackVariables, type Variables } from "../../proxmox/credentials.ts";
import type { Engine } from "./engine.ts";
import { hasProxmoxKeys } from "./stack-secrets.ts";

/** Returns a client with the credentials that the provider of a stack uses. */
export async function proxmoxOf(engine: Engine, stack: string, server: ProxmoxServer): Promise<ProxmoxApi> {
  return new ProxmoxApi(server, await variablesOf(engine, stack, server));
}

/** Returns the environment, with the credentials in the configuration of a stack. */
export async function variablesOf(engine: Engine, stack: string, server: ProxmoxServer): Promise<Variables> {
  const hasKeys = hasProxmoxKeys(readText(join(engine.folders.work, stackFileName(stack))));
  const config = hasKeys ? await decryptedConfig(engine, stack) : {};
  return { ...process.env, ...stackVariables(process.env, config, server.endpoint) };
}

/** Returns the configuration of a stack that exists, with its secrets in plain text. */
export async function decryptedConfig(engine: Engine, stack: string): Promise<Variables> {
  const values: Record<string, { value?: string }> = JSON.parse(
    await engine.run(stack, ["config", "--show-secrets", "--json"]),
  );
  return Object.fromEntries(Object.entries(values).map(([key, { value }]) => [key, value]));
}
