/**
 * Creates the HA resources and rules with which Proxmox VE 9 restarts the VMs of a failed host on other hosts.
 * Source: github.com/proxmox/pve-ha-manager: src/PVE/API2/HA/{Resources,Rules}.pm and src/PVE/HA/Rules/.
 */

import { Haresource } from "@muhlba91/pulumi-proxmoxve/haresource.js";
import { Harule } from "@muhlba91/pulumi-proxmoxve/harule.js";
import * as pulumi from "@pulumi/pulumi";
import { needsRealCluster } from "../../config/command-name.ts";
import { aboutThisStack } from "../../config/hint-context.ts";
import type { NodePlan } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { frozenIfOffline } from "../../model/offline.ts";
import type { MachineContext } from "../../talos/infrastructure.ts";
import { machineParts } from "../../talos/nodes/machine-parts.ts";
import { waitUntil } from "../../util/wait.ts";
import { ProxmoxApi } from "../api.ts";
import { providerOn } from "../group-providers.ts";
import { isHeld } from "../vms/vm-holds.ts";
import { ApartRule, apartRuleName, haComment, haHost, idOf, isManaged, keptApart } from "./anti-affinity.ts";
import { currentState, haSettings, requireState } from "./state.ts";

interface HaRule {
  name: string;
  nodes: NodePlan[];
  /** Hosts that the VMs prefer. @default the rule keeps the VMs on different hosts */
  hosts?: string[];
}

const managerSeconds = 120;

/**
 * Returns the rules for the nodes with `ha`. Each pool prefers its hosts, and control plane nodes are kept apart. That
 * last rule has one node for each host, because Proxmox VE refuses more members than hosts.
 */
export function haRules({ facts, config, shared }: Pick<MachineContext, "facts" | "config" | "shared">): HaRule[] {
  const managed = facts.nodes.filter(isManaged);
  const pools = Map.groupBy(managed, ({ role, pool }) => (role === "controlplane" ? "" : pool));
  const ofPools = [...pools].map(([pool, nodes]): HaRule => {
    const { hosts = Object.keys(shared.proxmox.hosts) } = (pool ? config.workers[pool] : config.controlPlanes) ?? {};
    const all = new Set([...hosts, ...nodes.flatMap(({ vm }) => vm?.host ?? [])]);
    return { name: `orrery-${facts.name}_hosts${pool && `_${pool}`}`, nodes, hosts: [...all].sort() };
  });
  const apart = keptApart(facts.nodes);
  return [...ofPools, ...(apart.length > 0 ? [{ name: apartRuleName(facts.name), nodes: apart }] : [])];
}

/** Registers an HA resource for each node with `ha`, and returns the rules. @param machines VMs by node name */
export function createHighAvailability(
  context: MachineContext,
  machines: ReadonlyMap<string, pulumi.Resource>,
  parent: pulumi.Resource,
): pulumi.Resource[] {
  const { facts, shared, deployed } = context;
  const comment = haComment(facts.name);
  const api = new ProxmoxApi(shared.proxmox).of(haHost(facts.nodes));
  const adopt = new pulumi.ResourceHook(`${facts.name}-ha-leftover`, ({ newInputs = {} }) =>
    deleteLeftover(api, newInputs),
  );
  const changed = new Set<string>();
  const keep = new pulumi.ResourceHook(
    `${facts.name}-ha-state`,
    aboutThisStack(({ name, id, newInputs = {}, oldOutputs = {} }) =>
      requireState(api, name, id, (changed.has(name) ? newInputs : oldOutputs).state),
    ),
  );
  const resources = new Map<NodePlan, pulumi.Resource>();
  for (const node of facts.nodes.filter(isManaged)) {
    const { maxRestart, maxRelocate } = typeof node.settings.ha === "object" ? node.settings.ha : {};
    // Failback is off: only `up` may move a VM back, because it checks the cluster first.
    const settings = { comment, failback: false, maxRestart, maxRelocate };
    const before = deployed?.nodes.get(node.name);
    const isSame = before?.haSettings === haSettings(settings);
    if (!isSame && (!deployed || before?.haSettings)) changed.add(node.name);
    const vm = machines.get(node.name);
    const expected = isHeld(before) && !before?.live?.isRunning ? "stopped" : "started";
    // An update of the VM can start or stop it, so the HA state is only read after that update.
    const read = async () => {
      const seen = await observe(() => currentState(api, Number(node.vm?.vmId)));
      // A preview has no new VM to read. Before an update, the hook `keep` compares this state with the live one.
      return seen.isKnown ? seen.value : expected;
    };
    const state = isSame || !vm ? expected : vm.urn.apply(read);
    const resource = new Haresource(
      node.name,
      { resourceId: idOf(node), ...settings, state },
      {
        ...{ parent, dependsOn: vm, hooks: { beforeCreate: [adopt], beforeUpdate: [keep] } },
        ...providerOn(context, node.vm?.host),
        // A changed HA state alone causes no update, but an update must send the live state, not the stored one.
        ignoreChanges: changed.has(node.name) ? [] : ["state"],
        ...frozenIfOffline(node),
      },
    );
    resources.set(node, resource);
    // A node whose removal is refused must stay highly available, so its HA resource counts as a part of the machine.
    if (vm) machineParts.set(vm, [...(machineParts.get(vm) ?? []), resource]);
  }
  return createRules(context, resources, { api, comment, adopt, parent });
}

/** Creates the anti-affinity rule last, because Proxmox VE checks it against the hosts in the node affinity rules. */
function createRules(
  context: MachineContext,
  resources: ReadonlyMap<NodePlan, pulumi.Resource>,
  given: { api: ProxmoxApi; comment: string; adopt: pulumi.ResourceHook; parent: pulumi.Resource },
): pulumi.Resource[] {
  const { api, comment, adopt, parent } = given;
  const { name: cluster } = context.facts;
  const apart = new ApartRule(api, cluster);
  const wait = new pulumi.ResourceHook(`${cluster}-ha-manager`, () => waitForManager(api));
  const rules: pulumi.Resource[] = [];
  for (const { name, nodes, hosts } of haRules(context)) {
    // The hosts are only a preference, all with the same priority, so that `up` can move a VM before the rule changes.
    const kind = hosts
      ? { type: "node-affinity", nodes: Object.fromEntries(hosts.map((host) => [host, 1])) }
      : { type: "resource-affinity", affinity: "negative" };
    const prepare = () => (hosts ? apart.allowHosts(hosts.length) : apart.resume(nodes));
    const fit = nodes[0]?.role === "controlplane" ? [new pulumi.ResourceHook(`${name}-fits`, prepare)] : [];
    const dependsOn = [...nodes.flatMap((node) => resources.get(node) ?? []), ...(hosts ? [] : rules)];
    const args = { rule: name, comment, resources: nodes.map(idOf), ...kind };
    const hooks = { beforeCreate: [wait, adopt, ...fit], beforeUpdate: fit };
    rules.push(new Harule(name, args, { parent, dependsOn, hooks, ...providerOn(context, haHost(nodes)) }));
  }
  return rules;
}

/**
 * Waits for the HA manager. Proxmox VE checks rules against the hosts that this manager knows, and the manager only
 * starts with the first resource.
 */
async function waitForManager(api: ProxmoxApi): Promise<void> {
  const [problem] = await waitUntil(async () => {
    const path = "/cluster/ha/status/manager_status";
    const { manager_status: status } = await api.call<{ manager_status?: { node_status?: object } }>("GET", path);
    return Object.keys(status?.node_status ?? {}).length > 0 ? [] : ["its manager for high availability does not run"];
  }, managerSeconds);
  if (problem)
    throw new Error(
      `Proxmox VE cannot check rules, because ${problem}; see \`${needsRealCluster("ha-manager status")}\` on a host`,
    );
}

/**
 * Deletes a resource or rule that an interrupted `up` has created. If it belongs to another tool or can't be read, it
 * stays, and the provider reports the conflict.
 */
async function deleteLeftover(api: ProxmoxApi, { rule, resourceId, comment }: Record<string, unknown>): Promise<void> {
  const path = rule ? `/cluster/ha/rules/${rule}` : `/cluster/ha/resources/${resourceId}`;
  const found = await observe(() => api.call<{ comment?: string }>("GET", path));
  if (found.isKnown && found.value.comment === comment) await api.call("DELETE", path);
}
