/** Finds downstream clusters that earlier releases have created without the current defaults, and warns about them. */
import type { DownstreamConfig, SharedConfig } from "../../config/index.ts";
import { clusterLabel } from "../../model/downstream-names.ts";
import type { KubernetesObject } from "../../model/facts.ts";
import { type DeployedAccess, labels } from "./cluster-api-access.ts";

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
    'Cluster API removes control plane nodes of downstream clusters from etcd as soon as a cluster has two, also during an upgrade, because they do not have the names of their VMs; before you change these clusters, follow "Rename control planes" in docs/update-orrery.md';
  return [
    ...(proxmox.controlPlaneNames === "machine" ? [misnamed] : []),
    ...(proxmox.pool === undefined && site.pool !== undefined ? [outside] : []),
    ...(proxmox.insecure === undefined ? [unverified] : []),
  ];
}
