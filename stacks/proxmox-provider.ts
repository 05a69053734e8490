import { Provider } from "@muhlba91/pulumi-proxmoxve/provider.js";
import * as pulumi from "@pulumi/pulumi";
import { type SharedConfig, usesProxmox } from "../config/index.ts";
import { stackVariables } from "../machines/proxmox/credentials.ts";

/** Provider of Proxmox VE; empty if all nodes are bare-metal machines. */
export type ProxmoxProvider = { proxmoxve?: pulumi.ProviderResource };

/**
 * Creates the provider of Proxmox VE from the stack file. It reads credentials from environment variables
 * (`PROXMOX_VE_API_TOKEN`, ...) itself. Those of the stack are its inputs, and the state stores them encrypted.
 */
export function proxmoxProvider(shared: SharedConfig): ProxmoxProvider {
  if (!usesProxmox(shared)) return {};
  const own = stackVariables(process.env, pulumi.runtime.allConfig(), shared.proxmox.endpoint);
  const provider = new Provider("proxmox", {
    endpoint: process.env.PROXMOX_VE_ENDPOINT || shared.proxmox.endpoint || own.PROXMOX_VE_ENDPOINT,
    apiToken: own.PROXMOX_VE_API_TOKEN,
    username: own.PROXMOX_VE_USERNAME,
    password: own.PROXMOX_VE_PASSWORD,
    insecure: shared.proxmox.insecure || undefined,
  });
  return { proxmoxve: provider };
}
