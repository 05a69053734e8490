/**
 * Machines on Proxmox VE. With the token of `orrery tokens`, the provider gets harmless 403 replies: for `/cluster/status`,
 * and for the status of a VM that is being cloned or deleted, and is therefore not in its pool.
 *
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: api/v1alpha2/proxmoxcluster_types.go,
 * proxmoxmachine_types.go, pkg/scope/cluster.go (keys of the credentials), internal/inject/inject.go (the configuration
 * comes in the drive ide0), docs/Usage.md, docs/advanced-setups.md (rights of the token, selection of templates by
 * tags).
 */

import { separation } from "../../../config/host-groups.ts";
import { type DownstreamConfig, type SharedConfig, unknownName } from "../../../config/index.ts";
import { type Problem, problemIf } from "../../../config/problems.ts";
import { clusterLabel } from "../../../model/downstream-names.ts";
import { type ExpectedSecret, secretPlaceholder } from "../../../model/facts.ts";
import { defaultPool, type MachineGroup, tagPrefixes } from "../../../model/machine-groups.ts";
import { vmIdRange } from "../../../model/reserved-vm-ids.ts";
import type { DownstreamCluster } from "../plan/downstream-cluster.ts";
import { poolKey } from "../plan/machine-groups.ts";
import { providerObjects } from "../plan/object-names.ts";
import { accessFields, labels } from "./cluster-api-access.ts";
import type { ClusterApiObjects } from "./infrastructure.ts";

const apiVersion = "infrastructure.cluster.x-k8s.io/v1alpha2";

export function proxmoxObjects(args: DownstreamCluster): ClusterApiObjects {
  const secret = proxmoxCredentials(args.name, args.downstream);
  const spec = clusterSpec(args, secret.name);
  const objects = providerObjects(args.name, apiVersion, "Proxmox", spec, (group) => machineSpec(args, group));
  if (secret.labels?.[labels.separate]) objects.cluster.metadata.labels[labels.separate] = "true";
  return { ...objects, secret };
}

function clusterSpec({ addresses, hosts, dnsServers, downstream }: DownstreamCluster, credentialsName: string) {
  const { memoryPercent } = downstream.proxmox ?? {};
  const [subnet] = addresses.nodeSubnets;
  const { first, last } = addresses.nodeRange;
  return {
    controlPlaneEndpoint: { host: addresses.vip, port: 6443 },
    ipv4Config: {
      addresses: [`${first}-${last}`],
      prefix: Number(subnet?.cidr.split("/")[1]),
      gateway: subnet?.gateway,
    },
    dnsServers,
    allowedNodes: hosts,
    ...(memoryPercent ? { schedulerHints: { memoryAdjustment: memoryPercent } } : {}),
    credentialsRef: { name: credentialsName },
  };
}

/** The provider only clones a template that has exactly these tags. */
export function tagsOnHost(tags: string[], host: string | undefined): string[] {
  return host === undefined ? tags : [...tags, `${tagPrefixes.templateHost}${host.toLowerCase()}`];
}

/** crossplane/groups.ts in src/features/downstream/resources applies the same settings of a group. */
function machineSpec(args: DownstreamCluster, group: MachineGroup) {
  const { name, config, addresses, managementId, templateTags } = args;
  const { hosts, storage = args.storage } = group;
  const poolTags = poolKey(group) === defaultPool ? [] : [`${tagPrefixes.pool}${poolKey(group)}`];
  const { bridge, mtu, vlanId: vlan } = addresses;
  const pool = config.resourcePool ?? args.downstream.proxmox?.pool;
  return {
    templateSelector: { matchTags: tagsOnHost(templateTags, group.templateHost) },
    ...(hosts ? { allowedNodes: hosts } : {}),
    ...(pool ? { pool } : {}),
    full: true,
    format: "raw",
    storage,
    numSockets: 1,
    numCores: group.cores,
    memoryMiB: group.memoryMiB,
    disks: { bootVolume: { disk: "scsi0", sizeGb: group.diskGiB } },
    network: {
      networkDevices: [{ name: "net0", bridge, model: "virtio", mtu, ...(vlan ? { vlan } : {}), defaultIPv4: true }],
    },
    vmIDRange: vmIdRange(managementId, config.id, config.vmIdCount),
    // Talos does not support cloud-init's status, and not every image has the guest agent.
    checks: { skipCloudInitStatus: true, skipQemuGuestAgent: true },
    metadataSettings: { providerIDInjection: true },
    tags: ["talos", name, group.role === "worker" ? "workers" : "control-plane", ...poolTags],
  };
}

/**
 * The provider reports the name of the ProxmoxMachine as the host name. Talos' provider removes all members with other
 * names from etcd. Only workers have the same name as their ProxmoxMachine.
 * Source: internal/service/vmservice/vm.go (`getClusterAPIMachineAddresses`);
 * github.com/siderolabs/cluster-api-control-plane-provider-talos, v0.5.13: controllers/etcd.go (`auditEtcd`).
 */
export function controlPlaneHostname({ downstream }: DownstreamCluster): "MachineName" | "InfrastructureName" {
  return downstream.proxmox?.controlPlaneNames === "machine" ? "MachineName" : "InfrastructureName";
}

export function proxmoxCredentials(name: string, downstream: DownstreamCluster["downstream"]): ExpectedSecret {
  const { url = "", tokenId = "" } = downstream.proxmox ?? {};
  const access = accessFields(downstream.proxmox ?? {});
  return {
    configKey: "downstreamProxmoxToken",
    description: `secret of the Proxmox API token ${tokenId}, with which Cluster API creates VMs`,
    tokenId,
    name: `${name}-proxmox`,
    namespace: name,
    keys: { url, token: tokenId, secret: secretPlaceholder, ...access.keys },
    labels: { [clusterLabel]: name, ...access.labels },
  };
}

/** Reports problems of hosts and storages. */
export function proxmoxProblems(downstream: DownstreamConfig, { proxmox }: SharedConfig): Problem[] {
  const { storage = proxmox.diskStorage, hosts = Object.keys(proxmox.hosts) } = downstream.proxmox ?? {};
  const unknown = [
    ...unknownName("downstream.proxmox.storage", storage, "storage", Object.keys(proxmox.storages)),
    ...hosts.flatMap((host, index) =>
      unknownName(`downstream.proxmox.hosts[${index}]`, host, "host", Object.keys(proxmox.hosts)),
    ),
  ];
  if (unknown.length > 0) return unknown;
  const separate = separation(proxmox, hosts);
  return problemIf(separate, {
    path: "downstream.proxmox.hosts",
    value: hosts,
    message: `Cluster API uses one endpoint, but ${separate}`,
    allowed: "one host, or hosts of one Proxmox cluster",
  });
}
