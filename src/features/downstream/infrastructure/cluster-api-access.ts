/**
 * The resource pools and the firewall of Cluster API's machines, the names of control planes, and the verification of the
 * API's certificate. Deployed clusters get these defaults only from the stack file: other pools, names and rules
 * replace machines, and a certificate that cannot be verified stops the provider.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: internal/service/vmservice/vm.go (a clone names a
 * pool only with `spec.pool`), pkg/scope/cluster.go (no verification without the key `insecure`; `root_ca`).
 */
import type { DownstreamConfig, SharedConfig } from "../../../config/index.ts";
import { withBootTimeouts } from "../plan/boot-timeouts.ts";

/** Defaults that deployed downstream clusters do not have. */
export interface DeployedAccess {
  withoutPool?: boolean;
  unverified?: boolean;
  hasMachineNames?: boolean;
  /**
   * Whether machines and templates are in the pool of Orrery's own nodes, and machines wait for an NTP server
   * indefinitely, unless the stack file sets something else.
   */
  sharesPool?: boolean;
  isUnfiltered?: boolean;
  /** Whether the machines have firewall rules. If neither is set, there are no machines. */
  isFiltered?: true;
  /** Whether all machines and templates are lost, so that only the files of the delivery `git` still have these values. */
  isOnlyInGit?: boolean;
}

type Settings = NonNullable<DownstreamConfig["proxmox"]> & {
  /** Whether the defaults are the separate pools. Only {@link withAccess} sets it. */
  isSeparate?: boolean;
};

/** Cluster API's token controls the VMs in the first pool, and clones those in the second. Neither has a node of Orrery's own. */
export const defaultPools = { pool: "orrery-downstream", templatePool: "orrery-templates" };

/** Labels of the credentials, which Pulumi's state contains with every delivery. For `render`, the ProxmoxCluster has `separate` too. */
export const labels = {
  pool: "orrery/in-pool",
  verified: "orrery/verifies-certificate",
  names: "orrery/vm-names",
  separate: "orrery/separate-by-default",
};

/** Returns the settings with the defaults that apply. */
export function withAccess(
  downstream: DownstreamConfig,
  { proxmox: site, firewall }: SharedConfig,
  deployed: DeployedAccess = {},
): DownstreamConfig {
  const { proxmox } = downstream;
  if (!proxmox) return downstream;
  const kept: DeployedAccess = deployed.isOnlyInGit && downstream.delivery !== "git" ? {} : deployed;
  const { withoutPool, unverified, hasMachineNames, sharesPool, isUnfiltered, isFiltered } = kept;
  const pools = sharesPool ? { pool: withoutPool ? undefined : site.pool, templatePool: site.pool } : defaultPools;
  const [host = ""] = proxmox.hosts ?? Object.keys(site.hosts);
  const usual = proxmox.authority ? false : unverified ? undefined : (site.hosts[host]?.insecure ?? site.insecure);
  const controlPlaneNames = proxmox.controlPlaneNames ?? (hasMachineNames ? "machine" : "vm");
  const settings: Settings = {
    ...proxmox,
    pool: proxmox.pool ?? pools.pool,
    templatePool: proxmox.templatePool ?? pools.templatePool,
    controlPlaneNames,
    insecure: proxmox.insecure ?? usual,
    isSeparate: !sharesPool,
  };
  return {
    ...downstream,
    proxmox: settings,
    clusters: sharesPool ? downstream.clusters : withBootTimeouts(downstream.clusters),
    firewall: downstream.firewall ?? isFiltered ?? (firewall.enabled && !isUnfiltered),
  };
}

/** Returns the keys and labels that the settings add to the credentials. */
export function accessFields({ pool, insecure, authority, controlPlaneNames, isSeparate }: Partial<Settings>) {
  return {
    keys: {
      ...(insecure === undefined ? {} : { insecure: String(insecure) }),
      ...(authority ? { root_ca: authority } : {}),
    },
    labels: {
      ...(pool ? { [labels.pool]: "true" } : {}),
      ...(isSeparate ? { [labels.separate]: "true" } : {}),
      ...(controlPlaneNames === "vm" ? { [labels.names]: "true" } : {}),
      ...(insecure === undefined ? {} : { [labels.verified]: String(!insecure) }),
    },
  };
}
