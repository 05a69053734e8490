/** Checks the credentials for Proxmox VE. */

import { labHint } from "../../config/command-name.ts";
import { type HostGroup, hostGroups } from "../../config/host-groups.ts";
import { type Problem, problemIf, type SharedConfig, uniqueByPath, usesProxmox } from "../../config/index.ts";
import {
  credentialKeys,
  endpointKey,
  groupVariables,
  hasCredentials,
  stackVariables,
  tokenKey,
  tokenSource,
  usualTokenVariable,
  type Variables,
} from "../../proxmox/credentials.ts";

/**
 * Returns problems of the endpoint and the credentials. Messages never contain credentials.
 * @param settings environment variables, and keys of the stack's configuration
 */
export function credentialProblems(settings: Variables, shared: SharedConfig): Problem[] {
  if (!usesProxmox(shared)) return [];
  return uniqueByPath(hostGroups(shared.proxmox).flatMap((group) => groupProblems(settings, shared, group)));
}

function groupProblems(settings: Variables, { proxmox }: SharedConfig, group: HostGroup): Problem[] {
  const own = stackVariables(settings, settings, proxmox.endpoint);
  const env = groupVariables(proxmox, group, { ...settings, ...own });
  const keys = { ...credentialKeys, PROXMOX_VE_ENDPOINT: endpointKey };
  const sourceOf = (name: keyof typeof keys) => (name in own ? keys[name] : name);
  const secret = group.endpoint ? tokenKey(group.hosts[0] ?? "") : keys.PROXMOX_VE_API_TOKEN;
  const { PROXMOX_VE_ENDPOINT: endpoint, PROXMOX_VE_API_TOKEN: token, PROXMOX_VE_USERNAME: username } = env;
  return [
    ...problemIf(!endpoint, {
      path: "PROXMOX_VE_ENDPOINT",
      message: "environment variable is missing",
      allowed: "the URL of any host, such as https://pve01.example.net:8006",
      hint: "or set proxmox.endpoint in orrery:shared",
    }),
    ...problemIf(endpoint && !/^https:\/\/[^/@]+\/?$/.test(endpoint), {
      path: sourceOf("PROXMOX_VE_ENDPOINT"),
      value: endpoint,
      message: "is not valid",
      allowed: "a URL with https://, without path and password",
    }),
    ...problemIf(!hasCredentials(env), {
      path: usualTokenVariable(group),
      message: "environment variable is missing",
      allowed: "a token such as orrery@pve!pulumi=<uuid>",
      hint: `or set PROXMOX_VE_USERNAME and PROXMOX_VE_PASSWORD, or in each stack the secret ${secret}; ${labHint()}`,
    }),
    ...problemIf(token && !/^[^@\s'"=]+@[^!\s]+![^=\s]+=[^\s'"=]+$/.test(token), {
      path: tokenSource(group, env) ?? sourceOf("PROXMOX_VE_API_TOKEN"),
      message: "does not look like a token",
      allowed: "user@realm!token=<uuid>, without quotes and without PVEAPIToken=",
    }),
    ...problemIf(!token && hasCredentials(env) && username && !/^[^@\s]+@[\w.-]+$/.test(username), {
      path: sourceOf("PROXMOX_VE_USERNAME"),
      value: username,
      message: "has no realm",
      allowed: "user@realm, such as root@pam",
    }),
  ];
}
