/** Finds planned VM IDs that are already used on the Proxmox hosts. Pure functions. */

import { isDeepStrictEqual } from "node:util";
import { cliWithoutStack, stackFileCommand } from "../../../../config/command-name.ts";
import { hintedStack } from "../../../../config/hint-context.ts";
import { type ProxmoxServer, separation } from "../../../../config/host-groups.ts";
import type { ClusterConfig, Problem } from "../../../../config/index.ts";
import type { Deployed, NodePlan } from "../../../../model/facts.ts";
import type { Observed } from "../../../../model/observed.ts";
import { identifiersOf, vmIdOf } from "../../../../talos/nodes/node-identities.ts";
import { planMembers } from "../../../../talos/nodes/node-members.ts";
import { overrideKey } from "../../../../talos/nodes/node-settings.ts";

/** A VM or container on a host; both use the same IDs. */
export interface Guest {
  kind: "VM" | "container";
  vmId: number;
  name: string;
  host: string;
  /** The node that this VM is proven to belong to. @default none, or it was not checked */
  node?: string;
  /** @default none */
  tags?: string[];
  /** @default false */
  isOff?: boolean;
  /** @default false */
  isTemplate?: boolean;
}

export function vmsOf({ nodes }: Pick<Deployed, "nodes">): Guest[] {
  return [...nodes].flatMap(([name, { vmId, host }]): Guest | [] =>
    vmId === undefined || host === undefined ? [] : { kind: "VM", vmId, name, host },
  );
}

export const wrongBackendHint = (): string =>
  `\`${cliWithoutStack("pulumi")} whoami --verbose\` shows the backend in use; log in to the one that has the state, ` +
  `rebuild a lost state with ${stackFileCommand(`import ${hintedStack("<cluster>")}`)}, ` +
  "or delete the VMs on their hosts if they are not needed";

/** Returns whether a cluster has VMs. If not, Proxmox is not queried. */
export function hasVms(config: ClusterConfig | undefined, stack: string): boolean {
  return config !== undefined && planMembers(config, config.name ?? stack).members.some(({ metal }) => !metal);
}

export function nodesWithVms(config: ClusterConfig, clusterName: string, guests: readonly Guest[]): string[] {
  const names = new Map(guests.filter(({ kind }) => kind === "VM").map((guest) => [guest.vmId, guest.name]));
  const { members } = planMembers(config, clusterName);
  return members.flatMap((member) => (names.get(vmIdOf(config, member)) === member.name ? [member.name] : []));
}

/**
 * Returns planned VM IDs that are already used, and planned VMs that exist although the state is empty. Paths are
 * relative to `orrery:cluster`.
 * @param deployed the deployed cluster; if undefined, VMs are not compared with the state
 * @param server tells which hosts share an API endpoint. @default all hosts do
 */
export function takenVmProblems(
  nodes: NodePlan[],
  config: ClusterConfig,
  clusterName: string,
  guests: Guest[],
  deployed?: Deployed,
  server: ProxmoxServer = { insecure: false },
): Problem[] {
  if (guests.length === 0) return [];
  const ids = new Map(
    planMembers(config, clusterName, deployed?.nodes)
      .members.flatMap((member) => identifiersOf(config, member))
      .flatMap((identifier) => (identifier.kind === "VM ID" ? [[identifier.node, identifier]] : [])),
  );
  // Matching by name is enough here, because a match only leads to a refusal. Any VM could have a custom node name, so
  // in that case the VM must also have the cluster's tag.
  const resemblesNode = ({ name, derivedName }: NodePlan, guest: Guest) =>
    guest.node === name ||
    (hasName(name, guest) && (derivedName === undefined || guest.tags?.includes(clusterName) === true));
  // Look for VMs that an empty state doesn't know. Compare names, because the cluster ID may have changed as well.
  const unknown =
    deployed && !deployed.hasSecrets && !deployed.isRebuilt
      ? nodes.filter((node) => node.vm && guests.some((guest) => resemblesNode(node, guest)))
      : [];
  if (unknown.length > 0) {
    // The secrets of a cluster are created before its VMs, so a state without secrets cannot belong to them.
    const names = unknown.map(({ name }) => name).join(", ");
    const message = `the VMs of this cluster exist (${names}), but the state of its stack is empty: wrong backend?`;
    return [{ path: "", message, hint: wrongBackendHint() }];
  }
  const byId = Map.groupBy(guests, ({ vmId }) => vmId);
  return nodes.flatMap((node): Problem[] => {
    const { name, vm } = node;
    if (!vm) return [];
    // Separate Proxmox clusters can each have a guest with the ID. Prefer the one that shares the planned host's
    // endpoint, because Pulumi's provider would take that one over.
    const all = byId.get(vm.vmId) ?? [];
    const guest = all.find(({ host }) => !separation(server, [host, vm.host])) ?? all[0];
    // Skip a deployed node, because a change of its VM ID is reported by the check of immutable settings.
    if (!guest || guest.node === name || deployed?.nodes.get(name)?.vmId !== undefined) return [];
    // If the state is unknown, accept a VM with the node's name, because it can be the node's own.
    if (!deployed && hasName(name, guest)) return [];
    const problem = {
      path: ids.get(name)?.path ?? "id",
      value: vm.vmId,
      message: `the VM ID of ${name} is used by the ${guest.kind} "${guest.name}" on host ${guest.host}`,
    };
    // Skip a VM of another deployed node of this cluster, because the conflict is reported as a change of that node.
    if (deployed?.nodes.get(guest.name)?.vmId === vm.vmId) return [];
    if (ids.get(name)?.isOwn) return [{ ...problem, allowed: "an unused VM ID" }];
    // Don't suggest another cluster ID to a deployed cluster, which can't change it.
    const id = deployed?.nodes.size ? "" : "another ID for the cluster, or ";
    return [
      {
        ...problem,
        allowed: "an unused VM ID; it is id * 1000 + suffix",
        hint: `choose ${id}suffixes without ${vm.vmId % 1000}, or give the ${guest.kind} another VM ID`,
      },
    ];
  });
}

export function unknownVms(nodes: NodePlan[], guests: Guest[], deployed: Deployed): NodePlan[] {
  const byId = Map.groupBy(guests, ({ vmId }) => vmId);
  return nodes.filter(({ name, vm }) => {
    const exists = vm && byId.get(vm.vmId)?.some((guest) => guest.node === name);
    return exists && deployed.nodes.get(name)?.vmId === undefined;
  });
}

/** Returns warnings for VMs that are in the state but on no host. Pulumi only detects this with a refresh. */
export function lostVmWarnings(nodes: NodePlan[], guests: Guest[], deployed: Deployed, stack: string): string[] {
  const existing = new Set(guests.map(({ vmId }) => vmId));
  return nodes.flatMap(({ name, vm }) =>
    vm && deployed.nodes.get(name)?.vmId === vm.vmId && !existing.has(vm.vmId)
      ? [
          `VM ${vm.vmId} of ${name} does not exist on any host; if it was deleted, run \`${cliWithoutStack("pulumi")} refresh -s ${stack}\`, then \`up\` creates it again`,
        ]
      : [],
  );
}

/** Returns warnings for VMs that another tool has moved. The provider would not find them on the host in the state. */
export function movedVmWarnings(nodes: NodePlan[], guests: Guest[], deployed: Observed, stack: string): string[] {
  return nodes.flatMap((node) => {
    const { name, role, vm } = node;
    const { vmId, host, live } = deployed.nodes.get(name) ?? {};
    const guest = guests.find((each) => each.vmId === vmId && each.node === name);
    if (!vm || !guest || host === undefined || guest.host === host || live?.maintainedHost) return [];
    const next =
      role === "worker" || vm.host === guest.host
        ? ""
        : `; \`up\` can then move it to ${vm.host}, unless \`overrides.${overrideKey(node)}.host\` is ${guest.host}`;
    return [
      `VM ${vmId} of ${name} was moved from ${host} to ${guest.host}, and Pulumi cannot change it there; run \`${cliWithoutStack("pulumi")} refresh -s ${stack}\`${next}`,
    ];
  });
}

function hasName(node: string, { kind, name }: Guest): boolean {
  return kind === "VM" && name === node;
}

/** Warns of several VM templates with the same tags, for example if an interrupted `up` has left one. */
export function templateWarnings(
  templates: readonly { name: string; tags: readonly string[] }[],
  guests: readonly Guest[],
  { urns }: Pick<Deployed, "urns">,
): string[] {
  return templates.flatMap(({ name, tags }) => {
    const found = guests.filter(
      (guest) => guest.isTemplate && isDeepStrictEqual(guest.tags?.toSorted(), tags.toSorted()),
    );
    const own = urns.some((urn) => urn.endsWith(`-template-${name}`)) ? 1 : 0;
    if (found.length <= own) return [];
    const places = found.map(({ vmId, host }) => `VM ${vmId} on ${host}`).join(", ");
    return `Cluster API creates no machines while several VM templates have the tags ${tags.join(" and ")}; delete those that no stack uses (${places})`;
  });
}
