/** The secret keys of a stack file. A plan only has those of its enabled add-ons, because they depend on the settings. */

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
  "vaultAuthority",
  "vaultSecretId",
  "zitadelAdminPassword",
  "zitadelMasterkey",
]);

/**
 * @param name without its namespace
 * @param value distinguishes the webhook of a receiver from the user's own key, such as `alertsChannel`
 */
export function isSecretKey(name: string, value = ""): boolean {
  // The add-ons of downstream clusters have their own keys, and so does each receiver of alerts.
  const own = name.replace(/^downstream([A-Z])/, (_, first: string) => first.toLowerCase());
  return secretKeys.has(name) || secretKeys.has(own) || (/^alerts[A-Z]/.test(own) && /^https?:/.test(value));
}
