/**
 * The resource pool of Cluster API's machines, the names of control planes, and the verification of the API's
 * certificate. Clusters of earlier releases get these defaults only from the stack file: a pool and other names replace
 * machines, and a certificate that cannot be verified stops the provider.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: internal/service/vmservice/vm.go (a clone names a
 * pool only with `spec.pool`), pkg/scope/cluster.go (no verification without the key `insecure`; `root_ca`).
 */
import type { DownstreamConfig, SharedConfig } from "../../config/index.ts";

type Settings = NonNullable<DownstreamConfig["proxmox"]>;

/** Defaults that deployed clusters do not have. */
export interface DeployedAccess {
  withoutPool?: boolean;
  unverified?: boolean;
  hasMachineNames?: boolean;
}

/** Labels of the credentials, which Pulumi's state contains with every delivery. */
export const labels = { pool: "orrery/in-pool", verified: "orrery/verifies-certificate", names: "orrery/vm-names" };

/** Returns the settings with the defaults that apply. */
export function withAccess(
  downstream: DownstreamConfig,
  { proxmox: site }: SharedConfig,
  { withoutPool, unverified, hasMachineNames }: DeployedAccess = {},
): DownstreamConfig {
  const { proxmox } = downstream;
  if (!proxmox) return downstream;
  const pool = proxmox.pool ?? (withoutPool ? undefined : site.pool);
  const [host = ""] = proxmox.hosts ?? Object.keys(site.hosts);
  const usual = proxmox.authority ? false : unverified ? undefined : (site.hosts[host]?.insecure ?? site.insecure);
  const controlPlaneNames = proxmox.controlPlaneNames ?? (hasMachineNames ? "machine" : "vm");
  return { ...downstream, proxmox: { ...proxmox, pool, controlPlaneNames, insecure: proxmox.insecure ?? usual } };
}

/** Returns the keys and labels that the settings add to the credentials. */
export function accessFields({ pool, insecure, authority, controlPlaneNames }: Partial<Settings>) {
  return {
    keys: {
      ...(insecure === undefined ? {} : { insecure: String(insecure) }),
      ...(authority ? { root_ca: authority } : {}),
    },
    labels: {
      ...(pool ? { [labels.pool]: "true" } : {}),
      ...(controlPlaneNames === "vm" ? { [labels.names]: "true" } : {}),
      ...(insecure === undefined ? {} : { [labels.verified]: String(!insecure) }),
    },
  };
}
