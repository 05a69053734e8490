/** Checks the credentials for Proxmox VE, which the provider reads from the environment. */
import { type Problem, problemIf, type SharedConfig, usesProxmox } from "../../config/index.ts";

/** Returns problems of the endpoint and the credentials. Messages never contain credentials. */
export function credentialProblems(env: Record<string, string | undefined>, shared: SharedConfig): Problem[] {
  if (!usesProxmox(shared)) return [];
  const { PROXMOX_VE_ENDPOINT: endpoint, PROXMOX_VE_API_TOKEN: token, PROXMOX_VE_USERNAME: username } = env;
  const hasPassword = username && env.PROXMOX_VE_PASSWORD;
  const hasTicket = env.PROXMOX_VE_AUTH_TICKET && env.PROXMOX_VE_CSRF_PREVENTION_TOKEN;
  const hasCredentials = token || hasPassword || hasTicket;
  return [
    ...problemIf(!endpoint && !shared.proxmox.endpoint, {
      path: "PROXMOX_VE_ENDPOINT",
      message: "environment variable is missing",
      allowed: "the URL of any host, such as https://pve01.example.net:8006",
      hint: "or set proxmox.endpoint in orrery:shared",
    }),
    ...problemIf(endpoint && !/^https:\/\/[^/@]+\/?$/.test(endpoint), {
      path: "PROXMOX_VE_ENDPOINT",
      value: endpoint,
      message: "is not valid",
      allowed: "a URL with https://, without path and password",
    }),
    ...problemIf(!hasCredentials, {
      path: "PROXMOX_VE_API_TOKEN",
      message: "environment variable is missing",
      allowed: "a token such as orrery@pve!pulumi=<uuid>",
      hint: "or set PROXMOX_VE_USERNAME and PROXMOX_VE_PASSWORD",
    }),
    ...problemIf(token && !/^[^@\s'"=]+@[^!\s]+![^=\s]+=[^\s'"=]+$/.test(token), {
      path: "PROXMOX_VE_API_TOKEN",
      message: "does not look like a token",
      allowed: "user@realm!token=<uuid>, without quotes and without PVEAPIToken=",
    }),
    ...problemIf(!token && hasCredentials && username && !/^[^@\s]+@[\w.-]+$/.test(username), {
      path: "PROXMOX_VE_USERNAME",
      value: username,
      message: "has no realm",
      allowed: "user@realm, such as root@pam",
    }),
  ];
}
