/** Finds the credentials for Proxmox VE: in environment variables, or in the configuration of a stack. */
import type { HostGroup, ProxmoxServer } from "../config/host-groups.ts";

export type Variables = Record<string, string | undefined>;

/** Keys of a stack's configuration, as the provider names them, by the variable that they replace. */
export const credentialKeys = {
  PROXMOX_VE_API_TOKEN: "proxmoxve:apiToken",
  PROXMOX_VE_USERNAME: "proxmoxve:username",
  PROXMOX_VE_PASSWORD: "proxmoxve:password",
} as const;

export const endpointKey = "proxmoxve:endpoint";

const hostTokenPrefix = "orrery:proxmoxToken-";

/** Returns the variable with the token for the endpoint of a host. */
export function tokenVariable(host: string): string {
  return `PROXMOX_VE_API_TOKEN_${host.toUpperCase().replaceAll("-", "_")}`;
}

/** Returns the secret key that replaces {@link tokenVariable}. */
export function tokenKey(host: string): string {
  return `${hostTokenPrefix}${host}`;
}

export function isTokenKey(key: string): boolean {
  return key.startsWith(hostTokenPrefix);
}

/**
 * Returns the variable or the key that has the token of a group (the hosts behind one endpoint); undefined if the group
 * uses the common credentials.
 */
export function tokenSource({ hosts }: Pick<HostGroup, "hosts">, env: Variables): string | undefined {
  return [...hosts.map(tokenVariable), ...hosts.map(tokenKey)].find((name) => env[name]);
}

/** Returns the variables with the endpoint and the token of a group in the place of the common ones. */
export function groupVariables(server: ProxmoxServer, group: HostGroup, env: Variables): Variables {
  return {
    ...env,
    PROXMOX_VE_ENDPOINT: group.endpoint ?? (env.PROXMOX_VE_ENDPOINT || server.endpoint),
    PROXMOX_VE_API_TOKEN: env[tokenSource(group, env) ?? "PROXMOX_VE_API_TOKEN"],
  };
}

/** Returns the variable for the token of a group that messages recommend. */
export function usualTokenVariable({ endpoint, hosts: [first = ""] }: HostGroup): string {
  return endpoint ? tokenVariable(first) : "PROXMOX_VE_API_TOKEN";
}

export function hasCredentials(env: Variables): boolean {
  const hasPassword = env.PROXMOX_VE_USERNAME && env.PROXMOX_VE_PASSWORD;
  const hasTicket = env.PROXMOX_VE_AUTH_TICKET && env.PROXMOX_VE_CSRF_PREVENTION_TOKEN;
  return Boolean(env.PROXMOX_VE_API_TOKEN || hasPassword || hasTicket);
}

/**
 * Returns the credentials and the endpoint in a stack's configuration as variables. Values in `env` take precedence.
 * @param config of the stack, including the values of Pulumi ESC
 * @param endpoint in `orrery:shared`, which also takes precedence
 */
export function stackVariables(env: Variables, config: Variables, endpoint: string | undefined): Variables {
  const keys = Object.entries({
    ...(hasCredentials(env) ? {} : credentialKeys),
    ...(env.PROXMOX_VE_ENDPOINT || endpoint ? {} : { PROXMOX_VE_ENDPOINT: endpointKey }),
    ...Object.fromEntries(
      Object.keys(config)
        .filter(isTokenKey)
        .map((key) => [key, key]),
    ),
  });
  // A value that was piped into `pulumi config set` can end with a line break.
  return Object.fromEntries(
    keys.flatMap(([name, key]) => (config[key] ? [[name, config[key].replace(/\r?\n$/, "")]] : [])),
  );
}

/** Returns `user@realm`, or `user@realm!token`, without the secret. */
export function accountOf(env: Variables): string {
  return /^[^=]+![^=]+(?==)/.exec(env.PROXMOX_VE_API_TOKEN ?? "")?.[0] || env.PROXMOX_VE_USERNAME || "<user>";
}
