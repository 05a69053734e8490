/** Connects a stack to each group of hosts, after it has checked that no endpoint leads to the wrong hosts. */

import * as pulumi from "@pulumi/pulumi";
import { orrery } from "../config/command-name.ts";
import { hostGroups } from "../config/host-groups.ts";
import { type SharedConfig, usesProxmox } from "../config/index.ts";
import { ProxmoxApi } from "../machines/proxmox/api.ts";
import { checkEndpoints, describeEndpointProblem } from "../machines/proxmox/group-access.ts";
import type { GroupProvider } from "../machines/proxmox/group-providers.ts";
import {
  firewallName,
  hostOf,
  nameGroups,
  type StoredGroup,
  storedGroups,
  suffixOf,
} from "../machines/proxmox/stored-groups.ts";
import { enforceFindings, refusals } from "../model/findings.ts";
import { isOfFamily, types } from "../model/resource-types.ts";
import { nameOf } from "../model/urn.ts";
import type { State } from "../operations/hooks/read-state.ts";
import { groupProvider } from "./proxmox-provider.ts";

export interface ConnectedGroup extends GroupProvider {
  /** Error of its endpoint, if that is down. @default none */
  silence?: string;
}

export interface ProxmoxGroups {
  /** Their hosts include those that have left the stack file, but still have resources. Empty without hosts. */
  groups: ConnectedGroup[];
  /** Groups that have left the stack file. The engine deletes their resources with the providers in the state. */
  former: { suffix: string; api: ProxmoxApi }[];
}

type Resource = State[string] & { urn: string };

/** @throws pulumi.RunError before the state gets a wrong endpoint */
export async function connectGroups(shared: SharedConfig, state: State): Promise<ProxmoxGroups> {
  const resources = Object.entries(state).map(([urn, resource]) => ({ ...resource, urn }));
  const stored = storedGroups(resources);
  const named = usesProxmox(shared) ? nameGroups(hostGroups(shared.proxmox), stored) : [];
  if (!named.some(({ endpoint }) => endpoint) && !stored.some(({ listsHosts }) => listsHosts)) {
    const groups = named.map((group) => ({ hosts: group.hosts, suffix: "", provider: groupProvider(shared, group) }));
    return { groups, former: [] };
  }
  const check = named.length > 0 ? await checkEndpoints(new ProxmoxApi(shared.proxmox)) : undefined;
  enforceFindings("endpoints", refusals(check?.problems.map(describeEndpointProblem).join("\n")), pulumi.RunError);
  const left = stored.filter((old) => !named.some(({ name }) => name === old.name));
  const former = await Promise.all(left.map((old) => formerGroup(old, shared, resources)));
  const removed = new Set(
    resources.flatMap((each) => hostOf(each) ?? []).filter((host) => !shared.proxmox.hosts[host]),
  );
  const groups = named.map((group) => {
    const before = stored.find(({ name }) => name === group.name);
    // High availability can also have moved a VM to a member that the stack file has never had.
    const members = [...(before?.hosts ?? []), ...(check?.members.get(group.hosts[0] ?? "") ?? [])];
    const hosts = [...new Set([...group.hosts, ...members.filter((host) => removed.has(host))])];
    const silence = check?.silent.get(hosts[0] ?? "");
    if (silence)
      pulumi.log.warn(`nothing can change on ${group.hosts.join(", ")} until the endpoint answers: ${silence}`);
    return { hosts, suffix: suffixOf(group), provider: groupProvider(shared, group, hosts), silence };
  });
  return { groups, former };
}

/**
 * Connects to a group of hosts that has left the stack file, so that its resources can be deleted.
 * @throws pulumi.RunError if the resources of the group cannot be deleted in order
 */
export async function formerGroup(old: StoredGroup, shared: SharedConfig, resources: Resource[]) {
  const api = new ProxmoxApi({ insecure: old.insecure }, undefined, [old]);
  enforceFindings("former-endpoints", refusals(await formerProblem(old, shared, resources, api)), pulumi.RunError);
  return { suffix: suffixOf(old), api };
}

async function formerProblem(
  old: StoredGroup,
  { proxmox }: SharedConfig,
  resources: Resource[],
  api: ProxmoxApi,
): Promise<string | undefined> {
  const [suffix, hosts] = [suffixOf(old), old.hosts.join(", ")];
  const placed = resources.filter((each) => old.hosts.includes(hostOf(each) ?? ""));
  const forget = `\`${orrery(`forget-host ${old.hosts.join(" ")}`)}\``;
  if (old.hosts.some((host) => proxmox.hosts[host])) {
    // Its old provider now reaches the other group, whose objects have the same names.
    if (!resources.some((each) => isOfGroup(each, suffix))) return undefined;
    return `${hosts} had a separate endpoint, and the state still has its firewall or its mappings; run ${forget}, then \`up\` again`;
  }
  const lost = `if it is lost for good, run ${forget}`;
  const vms = placed.filter(({ type }) => type === types.vm).map(({ urn }) => nameOf(urn));
  if (vms.length > 0) {
    return `${hosts} is no longer in proxmox.hosts, but still has the VMs of ${vms.join(", ")}; add it again until these nodes are removed, or ${lost}`;
  }
  const { silent, problems } = await checkEndpoints(api);
  const [reason] = [...silent.values(), ...problems.map(({ message }) => message)];
  if (reason && placed.length > 0) {
    return `${hosts} is no longer in proxmox.hosts, but its boot images cannot be deleted (${reason}); keep it running with its token for this \`up\`, or ${lost}`;
  }
  return undefined;
}

/** Returns whether a resource is the firewall, a security group or a mapping of the group with a suffix, which can be empty. */
function isOfGroup({ type, urn, outputs }: Resource, suffix: string): boolean {
  const name = nameOf(urn);
  if (type === types.securityGroup) return name.endsWith(`-security-group${suffix}`);
  if (type === types.localCommand) return name === `${firewallName}${suffix}`;
  return isOfFamily(type, "proxmox") && name === `mapping-${outputs.name}${suffix}`;
}
