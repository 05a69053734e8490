/** Finds the credentials for Proxmox VE: in environment variables, or in the configuration of a stack. */

export type Variables = Record<string, string | undefined>;

/** Keys of a stack's configuration, as the provider names them, by the variable that they replace. */
export const credentialKeys = {
  PROXMOX_VE_API_TOKEN: "proxmoxve:apiToken",
  PROXMOX_VE_USERNAME: "proxmoxve:username",
  PROXMOX_VE_PASSWORD: "proxmoxve:password",
} as const;

export const endpointKey = "proxmoxve:endpoint";

export function hasCredentials(env: Variables): boolean {
  const hasPassword = env.PROXMOX_VE_USERNAME && env.PROXMOX_VE_PASSWORD;
  const hasTicket = env.PROXMOX_VE_AUTH_TICKET && env.PROXMOX_VE_CSRF_PREVENTION_TOKEN;
  return Boolean(env.PROXMOX_VE_API_TOKEN || hasPassword || hasTicket);
}

/**
 * Returns the variables that a stack adds to the environment, which takes precedence.
 * @param config of the stack, including the values of Pulumi ESC
 * @param endpoint in `orrery:shared`, which also takes precedence
 */
export function stackVariables(env: Variables, config: Variables, endpoint: string | undefined): Variables {
  const keys = Object.entries({
    ...(hasCredentials(env) ? {} : credentialKeys),
    ...(env.PROXMOX_VE_ENDPOINT || endpoint ? {} : { PROXMOX_VE_ENDPOINT: endpointKey }),
  });
  // A value that was piped into `pulumi config set` can end with a line break.
  return Object.fromEntries(
    keys.flatMap(([name, key]) => (config[key] ? [[name, config[key].replace(/\r?\n$/, "")]] : [])),
  );
}
