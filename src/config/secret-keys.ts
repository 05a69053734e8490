/**
 * The names of all secret keys that a stack file can have. A plan cannot provide this list, because it only has the
 * keys that its enabled add-ons need with their settings.
 */
import { leavesOf } from "./leaf-values.ts";

const secretKeys = new Set([
  "argocdAgentAuthority",
  "argocdAgentTokenKey",
  "argocdClientSecret",
  "argocdRepositoryToken",
  "backupPingUrl",
  "backupSecretKey",
  "cloudflareToken",
  "cloudflareTunnelSecret",
  "downstreamHarvesterKubeconfig",
  "downstreamProxmoxToken",
  "downstreamRegistrarSecretId",
  "fluxRepositoryToken",
  "grafanaClientSecret",
  "grafanaPassword",
  "harvesterCloudConfig",
  "infisicalClientSecret",
  "metricsAuthority",
  "metricsPassword",
  "metricsReporters",
  "minioRootPassword",
  "openbaoAdminPassword",
  "openbaoUnsealKey",
  "piholePassword",
  "powerdnsApiKey",
  "proxmoxCsiToken",
  "routerKey",
  "seaweedfsAdminKey",
  "spegelPassword",
  "vaultAuthority",
  "vaultSecretId",
  "zitadelAdminPassword",
  "zitadelMasterkey",
]);

/**
 * Returns whether a key of a stack file is one of Orrery's secret keys.
 * @param name without its namespace
 * @param value distinguishes the webhook URL of an alert receiver from the user's own key, such as `alertsChannel`
 */
export function isSecretKey(name: string, value = ""): boolean {
  // The add-ons of downstream clusters have their own keys, some for each cluster, and so does each receiver of alerts.
  const own = name.replace(/^downstream([A-Z])(\w*).*/, (_, first: string, rest: string) => first.toLowerCase() + rest);
  return secretKeys.has(name) || secretKeys.has(own) || (/^alerts[A-Z]/.test(own) && /^https?:/.test(value));
}

/**
 * Returns whether a key belongs to a receiver of alerts. Its value is then a secret in any form, such as a short topic.
 * @param cluster as the stack file has it
 */
export function isReceiverKey(name: string, cluster: unknown): boolean {
  const [, receiver] = /^(?:alerts|downstreamAlerts)([A-Z].*)/.exec(name) ?? [];
  if (!receiver) return false;
  const ending = `.alerts.receivers.${receiver}.`.toLowerCase();
  return leavesOf(cluster, []).some(({ path }) => `${path.join(".")}.`.toLowerCase().includes(ending));
}
