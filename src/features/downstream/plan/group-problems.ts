/** Checks the control planes and the pools of a downstream cluster. Pure functions. */

import { type DownstreamConfig, pathOf, type SharedConfig, unknownName } from "../../../config/index.ts";
import { type Problem, problemIf, uniqueByPath } from "../../../config/problems.ts";
import { describeSetting } from "../../../model/answers.ts";
import { inUse, type MachineGroup, poolsOf } from "../../../model/machine-groups.ts";
import { parseRange } from "../../../model/ranges.ts";
import { managementIdOf, vmIdRange } from "../../../model/reserved-vm-ids.ts";
import { controlPlaneTaint, keepsPodsAway } from "../../../model/scheduling.ts";
import { repeatedTaints, restrictedLabels } from "../../../talos/nodes/node-labels.ts";
import { machineHosts } from "../infrastructure/cluster-api-hosts.ts";
import type { DownstreamCluster } from "./downstream-cluster.ts";
import { groupsOf, mostMachines } from "./machine-groups.ts";
import { unusedAddresses } from "./network/downstream.ts";

/** A host name has 63 characters, and Cluster API appends two suffixes of six. */
const longestName = 51;

function pathIn({ name }: DownstreamCluster, ...keys: string[]): string {
  return pathOf(["downstream", "clusters", name, ...keys]);
}

export function groupProblems(
  cluster: DownstreamCluster,
  downstream: DownstreamConfig,
  shared: SharedConfig,
): Problem[] {
  return uniqueByPath([
    ...poolsOf(cluster.config).flatMap((pool) => settingsProblems(cluster, pool, shared)),
    ...taintProblems(cluster),
    ...nameProblems(cluster),
    ...roomProblems(cluster),
    ...vmIdProblems(cluster, downstream),
  ]);
}

function settingsProblems(
  cluster: DownstreamCluster,
  { keys, role, settings }: MachineGroup,
  shared: SharedConfig,
): Problem[] {
  const path = pathIn(cluster, ...keys);
  const { count, min, max, hosts = [], storage } = settings;
  const isOnProxmox = cluster.config.infrastructure === "proxmox";
  return [
    ...problemIf(!min !== !max || (min && count !== undefined), {
      path,
      message: "has no clear number of workers",
      allowed: "count, or both min and max",
    }),
    ...problemIf(min && max && max < min, {
      path: `${path}.max`,
      value: max,
      message: "is less than min",
      allowed: `${min} or more`,
    }),
    ...(role === "worker" ? restrictedLabels(`${path}.labels`, settings.labels) : repeatedTaints(path, settings)),
    ...(["hosts", "storage"] as const).flatMap((key) =>
      problemIf(!isOnProxmox && settings[key], {
        path: `${path}.${key}`,
        message: "only applies to Proxmox VE",
        hint: "remove it",
      }),
    ),
    ...(isOnProxmox ? hosts : []).flatMap((host, index) =>
      unknownName(`${path}.hosts[${index}]`, host, "host", machineHosts(cluster.downstream, shared).hosts),
    ),
    ...(storage === undefined
      ? []
      : unknownName(`${path}.storage`, storage, "storage", Object.keys(shared.proxmox.storages))),
  ];
}

/** Source: github.com/siderolabs/talos-cloud-controller-manager: docs/deploy/cloud-controller-manager.yml. */
function taintProblems(cluster: DownstreamCluster): Problem[] {
  if (cluster.config.infrastructure !== "proxmox") return [];
  const { taints = [] } = poolsOf(cluster.config)[0].settings;
  return taints.flatMap(({ key, effect }, index) =>
    problemIf(keepsPodsAway({ effect }) && !(key === controlPlaneTaint && effect === "NoSchedule"), {
      path: `${pathIn(cluster, "controlPlanes", "taints")}[${index}]`,
      message: "keeps Talos' cloud controller manager from running, so no new node would accept pods",
      hint: "remove it, or use the effect PreferNoSchedule",
    }),
  );
}

function nameProblems(cluster: DownstreamCluster): Problem[] {
  return groupsOf(cluster).flatMap(({ name, keys }, index, all) => {
    const full = `${cluster.name}-${name}`;
    const at = { path: pathIn(cluster, ...keys), message: `gives its machines the prefix ${full}` };
    return [
      ...problemIf(full.length > longestName, {
        ...at,
        allowed: `at most ${longestName} characters`,
        hint: "use a shorter name for the pool or the cluster",
      }),
      ...problemIf(all.findIndex((other) => other.name === name) < index, {
        ...at,
        hint: "another pool has the same; rename one",
      }),
    ];
  });
}

/** Git and Crossplane change all pools at once, and each creates a machine before it deletes one. */
function roomProblems(cluster: DownstreamCluster): Problem[] {
  const { config, addresses, managementId } = cluster;
  const groups = groupsOf(cluster);
  const spare = Math.max(1, inUse(groups).length - 1);
  const needed = mostMachines(groups) + spare;
  const { start, end } = vmIdRange(managementId, config.id, config.vmIdCount);
  const limits = [
    { room: addresses.maxNodes, what: "addresses", key: "network.nodeRange" },
    {
      room: Math.floor(2 ** (24 - parseRange(String(addresses.podSubnets[0])).prefixLength)),
      what: "ranges for pods",
      key: "network.podSubnets",
    },
    ...(config.infrastructure === "proxmox" ? [{ room: end - start + 1, what: "VM IDs", key: "vmIdCount" }] : []),
  ].filter(({ room }) => room < needed);
  return problemIf(limits.length > 0, {
    path: pathIn(cluster, "workers"),
    message: `together with its control plane nodes and ${spare} for replacements, the cluster would have ${needed} nodes, but it has ${limits.map(({ room, what }) => `${room} ${what}`).join(" and ")}`,
    hint: `use fewer nodes, or give the cluster a larger ${limits.map(({ key }) => key).join(" and ")}`,
  });
}

function vmIdProblems(cluster: DownstreamCluster, downstream: DownstreamConfig): Problem[] {
  const {
    managementId,
    config: { id, vmIdCount },
  } = cluster;
  if (vmIdCount === undefined) return [];
  const { start, end } = vmIdRange(managementId, id, vmIdCount);
  const others = [
    ...Object.values(downstream.clusters).map((other) => other.id),
    ...(downstream.crossplane ? unusedAddresses(downstream).map(({ clusterId }) => clusterId) : []),
  ];
  const next = others.sort((a, b) => a - b).find((other) => other > id && vmIdRange(managementId, other).start <= end);
  const at = { path: pathIn(cluster, "vmIdCount"), value: vmIdCount };
  if (next)
    return [
      {
        ...at,
        message: `takes VM IDs of the cluster ID ${next}, which downstream.clusters or downstream.tenantIds has`,
        allowed: `at most ${vmIdRange(managementId, next).start - start}`,
      },
    ];
  return problemIf(managementIdOf(end) !== managementId, {
    ...at,
    message: "exceeds the VM IDs of the management cluster",
    allowed: `at most ${(managementId + 1) * 1000 - start + 1}`,
  });
}

export function groupWarnings(cluster: DownstreamCluster, shared: SharedConfig): string[] {
  return [...hostWarnings(cluster, shared), ...taintWarnings(cluster)];
}

function taintWarnings({ name, config }: DownstreamCluster): string[] {
  const pools = inUse(poolsOf(config).slice(1));
  if (pools.length === 0 || pools.some(({ settings }) => !settings.taints?.some(keepsPodsAway))) return [];
  return [`cluster ${name}: all workers have taints, so most add-ons cannot run; add a pool without taints`];
}

function hostWarnings(cluster: DownstreamCluster, shared: SharedConfig): string[] {
  const [{ replicas, storage, settings, hosts = cluster.hosts }] = groupsOf(cluster);
  const isLocal =
    cluster.config.infrastructure === "proxmox" && machineHosts(cluster.downstream, shared).isLocal(storage);
  if (!isLocal || replicas === 1 || settings.hosts?.length === 1) return [];
  return [
    `cluster ${cluster.name}: all control plane nodes run on ${hosts[0]}, because Cluster API needs shared storage to spread them; use a cluster with its own stack, or accept it with ${describeSetting("controlPlanes.hosts", hosts.slice(0, 1))}`,
  ];
}
