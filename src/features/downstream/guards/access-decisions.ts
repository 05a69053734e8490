/** Open decisions about what reaches downstream machines, and what their credentials reach. Pure functions. */
import { orrery } from "../../../config/command-name.ts";
import { hasOwnNodes } from "../../../config/shared.ts";
import type { Decision } from "../../../model/decisions.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import { bucketOf } from "../../backups/plan/settings.ts";
import { defaultPools } from "../infrastructure/cluster-api-access.ts";

export function firewallDecisions({ config, shared, downstream }: ClusterPlan): Decision[] {
  if (!config.downstream?.proxmox || config.downstream.firewall !== undefined || !downstream?.templates.length)
    return [];
  if (downstream.settings.firewall === shared.firewall.enabled) return [];
  if (!shared.firewall.enabled) {
    return [
      {
        risk: "turning off the firewall replaces all downstream machines, and opens their Talos, etcd and kubelet ports",
        fix: { set: { "firewall.enabled": true }, isShared: true },
        accept: { set: { "downstream.firewall": false }, note: "this replaces all downstream machines" },
      },
    ];
  }
  return [
    {
      risk: "the firewall does not cover downstream machines, so their Talos, etcd and kubelet ports are open",
      fix: { set: { "downstream.firewall": true }, note: "this replaces all downstream machines" },
      accept: { set: { "downstream.firewall": false } },
    },
  ];
}

export function poolDecisions({ config, shared, downstream }: ClusterPlan): Decision[] {
  const written = config.downstream?.proxmox;
  if (!config.downstream || !written || !downstream?.templates.length) return [];
  const used = downstream.settings.proxmox;
  const unsafe = (["pool", "templatePool"] as const).filter((key) => hasOwnNodes(used?.[key], shared));
  const unnamed = unsafe.filter((key) => written[key] === undefined);
  if (unnamed.length === 0) return [];
  const linesOf = (keys: typeof unsafe, poolOf: (key: (typeof unsafe)[number]) => unknown) =>
    Object.fromEntries(keys.map((key) => [`downstream.proxmox.${key}`, poolOf(key)]));
  const effect = unsafe.includes("pool") ? "this replaces all downstream machines; " : "";
  return [
    {
      risk: "Cluster API's token can copy the disks of your own control plane nodes, with their keys",
      fix: {
        set: linesOf(unsafe, (key) => defaultPools[key]),
        note: `${effect}follow docs/security.md#narrow-a-token`,
      },
      accept: { set: linesOf(unnamed, (key) => used?.[key] ?? false) },
    },
  ];
}

export function certificateDecisions({ config, downstream }: ClusterPlan): Decision[] {
  if (!config.downstream?.proxmox || !downstream) return [];
  if (downstream.settings.proxmox?.insecure !== undefined) return [];
  const note = "without a public CA, also set downstream.proxmox.authority to the content of /etc/pve/pve-root-ca.pem";
  return [
    {
      risk: "Cluster API sends its token to Proxmox VE without verifying the certificate",
      fix: { set: { "downstream.proxmox.insecure": false }, note },
      accept: { set: { "downstream.proxmox.insecure": true } },
    },
  ];
}

/** Only the user can create an access key, so a new cluster must choose too. */
export function backupKeyDecisions({ config, facts, downstream }: ClusterPlan): Decision[] {
  const shared = bucketOf(config)?.accessKeyId;
  return (downstream?.clusters ?? []).flatMap(({ name, backups }): Decision | [] => {
    const backup = config.downstream?.clusters[name]?.backup || undefined;
    if (!shared || !backups?.items.length || backup?.accessKeyId) return [];
    const path = `downstream.clusters.${name}.backup.accessKeyId`;
    const policy = orrery(`backup ${name} --policy`);
    return {
      risk: `the downstream cluster ${name} gets the access key ${shared}, which reads and deletes the backups of ${facts.name} and of every cluster that shares it`,
      fix: {
        set: { [path]: `${facts.name}-${name}` },
        note: `use the ID of a new access key with the policy of \`${policy}\`: docs/backups.md#an-access-key-for-one-cluster`,
      },
      accept: { set: { [path]: shared } },
    };
  });
}
