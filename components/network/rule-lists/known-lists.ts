/** Collects what the plan and the state say about the rules of a cluster's security groups and VMs. */

import { settingsIn } from "../../../src/model/api-settings.ts";
import { types } from "../../../src/model/resource-types.ts";
import { distinct, providerRules, type Rule } from "../../../src/proxmox/firewall/rules.ts";
import { nodeRule } from "../../../src/proxmox/firewall/vm-filter.ts";
import { type Client, clientOf } from "../../../src/proxmox/group-access.ts";
import type { ApiContext } from "../api-resources.ts";
import { groupResourceName, type SecurityGroup } from "../firewall.ts";
import type { RuleList } from "./changes.ts";
import type { ListRecord } from "./ownership.ts";

/** Settings of a resource that changes a list through the REST API. */
export interface ListSettings {
  /** Name of the resource with which Pulumi's Proxmox VE provider manages the same list. */
  list: string;
  vmId?: number;
  rules: Rule[];
}

interface Use {
  /** Whether the stack file asks for the list. */
  isPlanned: boolean;
  /**
   * Whether to read the list from Proxmox VE. False if it cannot exist yet, or if this run leaves its VM or group
   * alone.
   */
  isRead: boolean;
}

export type PlannedList = RuleList & Use;

export interface ClusterFirewall {
  cluster: string;
  group: SecurityGroup;
  /** Each Proxmox cluster has its own security group. */
  endpoints: (Use & { suffix: string; api: Client })[];
  /** VMs of planned and of removed nodes. */
  vms: (Use & { name: string; host: string; vmId: number })[];
}

export function settingsResourceName(list: string): string {
  return `${list}-rules`;
}

/** Returns the lists by the names of the provider's resources. */
export function knownLists(context: ApiContext, { cluster, group, endpoints, vms }: ClusterFirewall) {
  const records: Record<string, ListRecord> = Object.assign(
    {},
    context.state.outputsOf(types.network, cluster)?.firewallRules,
    context.state.outputsOf(types.deletionGuard, "deletion-guard")?.firewallRules,
  );
  const inState = (type: string, name: string) => {
    const outputs = context.state.outputsOf(type, name);
    const settings = settingsIn<ListSettings>(context.state.outputsOf(types.localCommand, settingsResourceName(name)));
    return { stored: outputs && providerRules(outputs), record: records[name], handedOver: settings?.rules };
  };
  const lists = new Map<string, PlannedList>();
  for (const { suffix, ...endpoint } of endpoints) {
    const name = groupResourceName(cluster, suffix);
    const own = { planned: distinct(group.rules), comment: group.comment };
    lists.set(name, { ...endpoint, owner: { group: group.name }, ...own, ...inState(types.securityGroup, name) });
  }
  for (const { name, host, vmId, ...use } of vms) {
    const place = { api: clientOf(context.api, host), owner: { host, vmId } };
    lists.set(name, { ...use, ...place, planned: [nodeRule(group.name)], ...inState(types.firewallRules, name) });
  }
  return lists;
}
