import { Provider } from "@muhlba91/pulumi-proxmoxve/provider.js";
import * as pulumi from "@pulumi/pulumi";
import type { SharedConfig } from "../config/index.ts";
import { groupVariables, isTokenKey, stackVariables, tokenSource } from "../proxmox/credentials.ts";
import { hostList, type NamedGroup } from "../proxmox/stored-groups.ts";

/** Provider of Proxmox VE; empty if all nodes are bare-metal machines. */
export type ProxmoxProvider = { proxmoxve?: pulumi.ProviderResource };

/**
 * Creates Pulumi's Proxmox VE provider for a group of hosts that share an endpoint. The provider itself reads
 * credentials from environment variables (`PROXMOX_VE_API_TOKEN`, ...). Credentials from the stack's configuration
 * become its inputs, which the state stores encrypted.
 * @param listed names of the group's hosts, to store in the state with the provider. @default none
 */
export function groupProvider(
  { proxmox }: SharedConfig,
  group: NamedGroup,
  listed?: string[],
): pulumi.ProviderResource {
  const own = stackVariables(process.env, pulumi.runtime.allConfig(), proxmox.endpoint);
  const env = { ...process.env, ...own };
  const source = tokenSource(group, env);
  const credentials = source
    ? { apiToken: own[source] }
    : { apiToken: own.PROXMOX_VE_API_TOKEN, username: own.PROXMOX_VE_USERNAME, password: own.PROXMOX_VE_PASSWORD };
  const args = {
    endpoint: groupVariables(proxmox, group, env).PROXMOX_VE_ENDPOINT,
    ...credentials,
    insecure: group.insecure || undefined,
    ssh: listed && hostList(listed),
  };
  const opts = source && !isTokenKey(source) ? { envVarMappings: { [source]: "PROXMOX_VE_API_TOKEN" } } : {};
  return new Provider(group.name, args, opts);
}
