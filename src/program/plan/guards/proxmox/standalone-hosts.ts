/**
 * Refuses changes and settings that only work if the hosts are in one Proxmox cluster. Paths are relative to
 * `orrery:cluster`. Pure functions.
 */
import { groupOf, hostGroups, migrationObstacle, separation } from "../../../../config/host-groups.ts";
import { type ClusterConfig, type Problem, problemIf, type SharedConfig } from "../../../../config/index.ts";
import type { Deployed, NodePlan } from "../../../../model/facts.ts";
import { removalSteps } from "../../../../model/removal-hints.ts";
import type { GroupProvider } from "../../../../proxmox/group-providers.ts";
import { overrideKey, settingsPath } from "../../../../talos/nodes/node-settings.ts";

type Proxmox = SharedConfig["proxmox"];

/**
 * Refuses to move a VM between hosts that cannot migrate it.
 * @param groups the hosts by API endpoint, including hosts that have left the stack file. @default only the hosts in
 * the file count
 */
export function moveProblems(
  nodes: readonly NodePlan[],
  proxmox: Proxmox,
  deployed: Deployed,
  groups: readonly GroupProvider[] = [],
): Problem[] {
  return nodes.flatMap((node) => {
    const [from, to] = [deployed.nodes.get(node.name)?.host, node.vm?.host];
    if (!from || !to || from === to) return [];
    const leavesGroup = groups.some(({ hosts }) => hosts.includes(from) && !hosts.includes(to));
    const obstacle = leavesGroup ? "they have different endpoints" : migrationObstacle(proxmox, [from, to]);
    return problemIf(obstacle, {
      path: `overrides.${overrideKey(node)}.host`,
      value: to,
      message: `${node.name} cannot migrate from ${from} to ${to}, because ${obstacle}`,
      allowed: `${from}, or a host of its Proxmox cluster with the same bridge`,
      hint: `to move it, ${removalSteps(node.role)}, then add it again on ${to}`,
    });
  });
}

/**
 * Refuses settings that need all VMs in one Proxmox cluster: high availability and proxmox-csi.
 * @param addons names of the cluster's add-ons
 */
export function oneGroupProblems(
  config: ClusterConfig,
  proxmox: Proxmox,
  nodes: readonly NodePlan[],
  addons: readonly string[],
): Problem[] {
  const separate =
    addons.includes("proxmox-csi") &&
    separation(
      proxmox,
      nodes.flatMap(({ vm }) => vm?.host ?? []),
    );
  return [
    ...haProblems(
      config,
      proxmox,
      nodes.filter(({ vm, settings }) => vm && settings.ha),
    ),
    ...problemIf(separate, {
      path: "addons.proxmox-csi",
      message: `uses one endpoint for all VMs of the cluster, but ${separate}`,
      hint: "limit `hosts` of all pools to one Proxmox cluster, or use another add-on for volumes",
    }),
  ];
}

function haProblems(config: ClusterConfig, proxmox: Proxmox, managed: NodePlan[]): Problem[] {
  const [first] = managed;
  if (!first?.vm) return [];
  const hosts = managed.flatMap(({ role, pool, vm }) => [
    vm?.host ?? "",
    ...((role === "controlplane" ? config.controlPlanes : config.workers[pool])?.hosts ?? Object.keys(proxmox.hosts)),
  ]);
  const isAlone = hostGroups(proxmox).length > 1 && groupOf(proxmox, first.vm.host)?.hosts.length === 1;
  const obstacle = isAlone ? `no other host has the endpoint of ${first.vm.host}` : migrationObstacle(proxmox, hosts);
  return problemIf(obstacle, {
    path: settingsPath(config, first, "ha"),
    message: `needs hosts of one Proxmox cluster with the same bridge, but ${obstacle}`,
    hint: "limit `hosts` of all pools with `ha` to such hosts, or set ha: false",
  });
}
