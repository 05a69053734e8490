/**
 * The resource pool of Cluster API's machines, the names of control planes, and the verification of the API's
 * certificate. Clusters of earlier releases get these defaults only from the stack file: a pool and other names replace
 * machines, and a certificate that cannot be verified stops the provider.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: internal/service/vmservice/vm.go (a clone names a
 * pool only with `spec.pool`), pkg/scope/cluster.go (no verification without the key `insecure`; `root_ca`).
 */
import type { DownstreamConfig, SharedConfig } from "../../config/index.ts";
import { clusterLabel } from "../../facts/downstream-names.ts";
import type { KubernetesObject } from "../../facts/facts.ts";

type Settings = NonNullable<DownstreamConfig["proxmox"]>;

/** Defaults that deployed clusters do not have. */
export interface DeployedAccess {
  withoutPool?: boolean;
  unverified?: boolean;
  hasMachineNames?: boolean;
}

/** Labels of the credentials, which Pulumi's state contains with every delivery. */
const labels = { pool: "orrery/in-pool", verified: "orrery/verifies-certificate", names: "orrery/vm-names" };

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

/** Reads the objects of a state. Returns undefined if there is no cluster on Proxmox VE. */
export function deployedAccess(objects: readonly Partial<KubernetesObject>[]): DeployedAccess | undefined {
  const found = objects.flatMap(({ kind, metadata }) => {
    const own = metadata?.labels ?? {};
    return kind === "Secret" && metadata?.name === `${own[clusterLabel]}-proxmox` ? [own] : [];
  });
  if (found.length === 0) return undefined;
  const lacks = (label: string) => found.every((own) => !(label in own));
  return { withoutPool: lacks(labels.pool), unverified: lacks(labels.verified), hasMachineNames: lacks(labels.names) };
}

/** Reads the files that `render` has written earlier: machine templates, or the composition that contains them. */
export function renderedAccess(texts: readonly string[]): DeployedAccess {
  const templates = texts.filter((text) => text.includes("templateSelector:"));
  return {
    withoutPool: templates.length > 0 && !templates.some((text) => /^\s+pool: /m.test(text)),
    hasMachineNames: templates.length > 0 && !texts.some((text) => text.includes("source: InfrastructureName")),
  };
}

/** @param downstream result of {@link withAccess} */
export function accessWarnings({ proxmox }: DownstreamConfig, { proxmox: site }: SharedConfig): string[] {
  if (!proxmox) return [];
  const outside = `the machines of downstream clusters are created outside the pool ${site.pool}, which a token with privileges on the pool cannot do; set downstream.proxmox.pool to ${site.pool}, which replaces all machines, or to false`;
  const unverified =
    "Cluster API sends its token to Proxmox VE without verifying the certificate; set downstream.proxmox.authority to the content of /etc/pve/pve-root-ca.pem, or set downstream.proxmox.insecure";
  const misnamed =
    'Cluster API removes control planes of downstream clusters from etcd as soon as a cluster has two, also during an upgrade, because they do not have the names of their VMs; before you change these clusters, follow "Rename control planes" in docs/update-orrery.md';
  return [
    ...(proxmox.controlPlaneNames === "machine" ? [misnamed] : []),
    ...(proxmox.pool === undefined && site.pool !== undefined ? [outside] : []),
    ...(proxmox.insecure === undefined ? [unverified] : []),
  ];
}
