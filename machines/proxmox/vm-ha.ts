/**
 * High availability of Proxmox VE 9, which starts the VMs of a failed host on other hosts.
 * Source: github.com/proxmox/pve-ha-manager: src/PVE/API2/HA/{Resources,Rules}.pm and src/PVE/HA/Rules/.
 */
import { Haresource } from "@muhlba91/pulumi-proxmoxve/haresource.js";
import { Harule } from "@muhlba91/pulumi-proxmoxve/harule.js";
import * as pulumi from "@pulumi/pulumi";
import type { NodePlan } from "../../facts/facts.ts";
import type { MachineContext } from "../infrastructure.ts";
import { waitUntil } from "../wait.ts";
import { ProxmoxApi } from "./api.ts";
import { isHeld } from "./vm-holds.ts";

export interface HaRule {
  name: string;
  nodes: NodePlan[];
  /** Hosts that the VMs prefer. @default the rule keeps the VMs on different hosts */
  hosts?: string[];
}

const managerSeconds = 120;

/** Returns the rules for the nodes with `ha`. Proxmox VE refuses to keep more VMs apart than there are hosts, or only one. */
export function haRules({ facts, config, shared }: Pick<MachineContext, "facts" | "config" | "shared">): HaRule[] {
  const managed = facts.nodes.filter(isManaged);
  const pools = Map.groupBy(managed, ({ role, pool }) => (role === "controlplane" ? "" : pool));
  const ofPools = [...pools].map(([pool, nodes]): HaRule => {
    const { hosts = Object.keys(shared.proxmox.hosts) } = (pool ? config.workers[pool] : config.controlPlanes) ?? {};
    const all = new Set([...hosts, ...nodes.flatMap(({ vm }) => vm?.host ?? [])]);
    return { name: `orrery-${facts.name}_hosts${pool && `_${pool}`}`, nodes, hosts: [...all].sort() };
  });
  const byHost = Map.groupBy(pools.get("") ?? [], ({ vm }) => vm?.host);
  const apart = [...byHost.values()].flatMap((nodes) => nodes.slice(0, 1));
  return [...ofPools, ...(apart.length > 1 ? [{ name: `orrery-${facts.name}_apart`, nodes: apart }] : [])];
}

/** @param machines VMs by node name */
export function createHighAvailability(
  context: MachineContext,
  machines: ReadonlyMap<string, pulumi.Resource>,
  parent: pulumi.Resource,
): void {
  const { facts, shared, deployed } = context;
  const comment = `cluster ${facts.name}, managed by Orrery`;
  const api = new ProxmoxApi(shared.proxmox);
  const adopt = new pulumi.ResourceHook(`${facts.name}-ha-leftover`, ({ newInputs = {} }) =>
    deleteLeftover(api, newInputs),
  );
  const resources = new Map<NodePlan, pulumi.Resource>();
  for (const node of facts.nodes.filter(isManaged)) {
    const { maxRestart, maxRelocate } = typeof node.settings.ha === "object" ? node.settings.ha : {};
    const before = deployed?.nodes.get(node.name);
    const state = isHeld(before) && !before?.live?.isRunning ? "stopped" : "started";
    const resource = new Haresource(
      node.name,
      // Only `up` moves a VM back, because it checks the cluster first.
      { resourceId: idOf(node), comment, state, failback: false, maxRestart, maxRelocate },
      // Proxmox VE changes the state whenever the VM is started or shut down.
      { parent, dependsOn: machines.get(node.name), ignoreChanges: ["state"], hooks: { beforeCreate: [adopt] } },
    );
    resources.set(node, resource);
  }
  const wait = new pulumi.ResourceHook(`${facts.name}-ha-manager`, () => waitForManager(api));
  for (const { name, nodes, hosts } of haRules(context)) {
    // A preference without priorities, so that `up` can move a VM to another host before the rule changes.
    const kind = hosts
      ? { type: "node-affinity", nodes: Object.fromEntries(hosts.map((host) => [host, 1])) }
      : { type: "resource-affinity", affinity: "negative" };
    const dependsOn = nodes.flatMap((node) => resources.get(node) ?? []);
    const args = { rule: name, comment, resources: nodes.map(idOf), ...kind };
    new Harule(name, args, { parent, dependsOn, hooks: { beforeCreate: [wait, adopt] } });
  }
}

function isManaged({ vm, settings }: NodePlan): boolean {
  return vm !== undefined && Boolean(settings.ha);
}

function idOf({ vm }: NodePlan): string {
  return `vm:${vm?.vmId}`;
}

/** Proxmox VE checks rules against the hosts that its manager knows, and the manager only starts with the first resource. */
async function waitForManager(api: ProxmoxApi): Promise<void> {
  const [problem] = await waitUntil(async () => {
    const path = "/cluster/ha/status/manager_status";
    const { manager_status: status } = await api.call<{ manager_status?: { node_status?: object } }>("GET", path);
    return Object.keys(status?.node_status ?? {}).length > 0 ? [] : ["its manager for high availability does not run"];
  }, managerSeconds);
  if (problem)
    throw new Error(`Proxmox VE cannot check rules, because ${problem}; see \`ha-manager status\` on a host`);
}

/** Deletes a resource or rule that an interrupted `up` has created. The provider reports those of other tools. */
async function deleteLeftover(api: ProxmoxApi, { rule, resourceId, comment }: Record<string, unknown>): Promise<void> {
  const path = rule ? `/cluster/ha/rules/${rule}` : `/cluster/ha/resources/${resourceId}`;
  const found = await api.call<{ comment?: string }>("GET", path).catch(() => undefined);
  if (found && found.comment === comment) await api.call("DELETE", path);
}
