/**
 * Disables the HA anti-affinity rule of a cluster's control plane nodes while they migrate. While the rule is enabled,
 * Proxmox VE refuses to migrate a member to another member's host. It also refuses a node affinity rule that has fewer
 * hosts than this rule has members. This file uses the API, because the Pulumi provider can disable a rule, but not
 * enable it again.
 * Source: github.com/proxmox/pve-ha-manager, 5.2.0: src/PVE/API2/HA/Rules.pm (`update_rule`), src/PVE/HA/Config.pm
 * (`get_resource_motion_info`), src/PVE/HA/Rules.pm (`check_negative_resource_affinity_node_affinity_consistency`).
 */
import type { NodePlan } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import type { ProxmoxApi } from "../api.ts";
import { proxmoxFailedWith } from "../errors.ts";
import { readInventory } from "../vms/vm-inventory.ts";

export function isManaged({ vm, settings }: NodePlan): boolean {
  return vm !== undefined && Boolean(settings.ha);
}

/** Returns a host of the Proxmox cluster that has all nodes with `ha`. */
export function haHost(nodes: readonly NodePlan[]): string | undefined {
  return nodes.find(isManaged)?.vm?.host;
}

export function idOf({ vm }: NodePlan): string {
  return `vm:${vm?.vmId}`;
}

/** Returns the comment of a cluster's HA resources and rules. */
export function haComment(cluster: string): string {
  return `cluster ${cluster}, managed by Orrery`;
}

export function apartRuleName(cluster: string): string {
  return `orrery-${cluster}_apart`;
}

/** Returns one control plane node for each host; none if they all share a host, because a rule needs two members. */
export function keptApart(nodes: readonly NodePlan[]): NodePlan[] {
  const controlPlanes = nodes.filter((node) => isManaged(node) && node.role === "controlplane");
  const first = [...Map.groupBy(controlPlanes, ({ vm }) => vm?.host).values()].flatMap((each) => each.slice(0, 1));
  return first.length > 1 ? first : [];
}

const type = "resource-affinity";

export class ApartRule {
  private readonly api: Pick<ProxmoxApi, "call">;
  private readonly path: string;

  constructor(api: ApartRule["api"], cluster: string) {
    this.api = api;
    this.path = `/cluster/ha/rules/${apartRuleName(cluster)}`;
  }

  /** Suspends the rule if the VM is a member, and another member runs on the host `target`. */
  async allowMove(vmId: number, target: string): Promise<void> {
    const members = await this.enforced();
    if (!members.includes(`vm:${vmId}`)) return;
    const { guests } = await readInventory(this.api);
    if (guests.some((guest) => guest.host === target && members.includes(`vm:${guest.vmId}`))) await this.suspend();
  }

  /** Suspends the rule if it has more members than `count` hosts. Call it before the node affinity rule changes. */
  async allowHosts(count: number): Promise<void> {
    if ((await this.enforced()).length > count) await this.suspend();
  }

  /** @throws Error if the rule cannot be read */
  async isSuspended(): Promise<boolean> {
    return Boolean((await this.read())?.disable);
  }

  /** Enables the rule again if it is suspended, and sets its members. */
  async resume(members: readonly NodePlan[]): Promise<void> {
    if (!(await this.isSuspended())) return;
    await this.api.call("PUT", this.path, { type, resources: members.map(idOf).join(), delete: "disable" });
  }

  private suspend(): Promise<void> {
    return this.api.call("PUT", this.path, { type, disable: "1" });
  }

  /**
   * Returns the members of an enabled rule, and none if it is unreadable. Most clusters have no rule, and their token
   * cannot read any. If an unread rule forbids a migration, Proxmox VE refuses it itself.
   */
  private async enforced(): Promise<string[]> {
    const rule = await observe(() => this.read());
    return rule.isKnown && rule.value && !rule.value.disable ? rule.value.resources.split(",") : [];
  }

  /** Returns undefined if the rule does not exist. */
  private read(): Promise<{ resources: string; disable?: number } | undefined> {
    return this.api.call<{ resources: string }>("GET", this.path).catch((error: unknown) => {
      if (!proxmoxFailedWith(error, "missing-object")) throw error;
      return undefined;
    });
  }
}
