/**
 * Connects a stack to each group of Proxmox hosts that share an API endpoint, after checking that no endpoint leads to
 * the wrong hosts.
 */

import * as pulumi from "@pulumi/pulumi";
import { hostGroups } from "../config/host-groups.ts";
import { type SharedConfig, usesProxmox } from "../config/index.ts";
import { enforceFindings } from "../model/findings.ts";
import type { StoredResources } from "../model/stored-resources.ts";
import { verdictLog } from "../operations/hooks/guard-hooks.ts";
import { ProxmoxApi } from "../proxmox/api.ts";
import { checkEndpoints } from "../proxmox/group-access.ts";
import type { GroupProvider } from "../proxmox/group-providers.ts";
import { hostOf, nameGroups, type StoredGroup, storedGroups, suffixOf } from "../proxmox/stored-groups.ts";
import { checkFormerGroup, endpointFindings } from "./guards/proxmox/endpoints.ts";
import { groupProvider } from "./proxmox-provider.ts";

export interface ConnectedGroup extends GroupProvider {
  /** Error of its endpoint, if that is down. @default none */
  silence?: string;
}

export interface ProxmoxGroups {
  /** The groups in the stack file. Their `hosts` include removed hosts that still have resources in the state. */
  groups: ConnectedGroup[];
  /** Groups that have left the stack file. Pulumi deletes their resources with the providers in the state. */
  former: { suffix: string; api: ProxmoxApi }[];
}

/** Creates a provider for each group. @throws pulumi.RunError for a wrong endpoint, before the state can store it */
export async function connectGroups(shared: SharedConfig, state: StoredResources): Promise<ProxmoxGroups> {
  const stored = storedGroups(state);
  const named = usesProxmox(shared) ? nameGroups(hostGroups(shared.proxmox), stored) : [];
  if (!named.some(({ endpoint }) => endpoint) && !stored.some(({ listsHosts }) => listsHosts)) {
    const groups = named.map((group) => ({ hosts: group.hosts, suffix: "", provider: groupProvider(shared, group) }));
    return { groups, former: [] };
  }
  const check = named.length > 0 ? await checkEndpoints(new ProxmoxApi(shared.proxmox)) : undefined;
  const verdicts = enforceFindings("endpoints", check ? endpointFindings(check, named) : [], pulumi.RunError);
  for (const verdict of verdicts) verdictLog()(verdict);
  const left = stored.filter((old) => !named.some(({ name }) => name === old.name));
  const former = await Promise.all(left.map((old) => formerGroup(old, shared, state)));
  const removed = new Set(
    [...state].flatMap((each) => hostOf(each) ?? []).filter((host) => !shared.proxmox.hosts[host]),
  );
  const groups = named.map((group) => {
    const before = stored.find(({ name }) => name === group.name);
    // Include the Proxmox cluster's members, because HA can move a VM to a host that was never in the stack file.
    const members = [...(before?.hosts ?? []), ...(check?.members.get(group.hosts[0] ?? "") ?? [])];
    const hosts = [...new Set([...group.hosts, ...members.filter((host) => removed.has(host))])];
    const silence = check?.silent.get(hosts[0] ?? "");
    return { hosts, suffix: suffixOf(group), provider: groupProvider(shared, group, hosts), silence };
  });
  return { groups, former };
}

/**
 * Connects to a group of hosts that has left the stack file, so that its resources can be deleted.
 * @throws pulumi.RunError if the resources of the group cannot be deleted in order
 */
export async function formerGroup(old: StoredGroup, shared: SharedConfig, resources: StoredResources) {
  const api = new ProxmoxApi({ insecure: old.insecure }, undefined, [old]);
  enforceFindings("former-endpoints", await checkFormerGroup(old, shared, resources, api), pulumi.RunError);
  return { suffix: suffixOf(old), api };
}
