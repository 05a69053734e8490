/**
 * Reads the state of hosts.
 * Sources: github.com/proxmox/pve-manager: PVE/API2/{Cluster,Nodes,Tasks}.pm; pve-cluster: src/PVE/API2/ClusterConfig.pm;
 * pve-ha-manager: src/PVE/API2/HA/Status.pm; pve-storage: src/PVE/API2/Storage/Status.pm.
 */
import type { ProxmoxApi } from "../../../proxmox/api.ts";

interface Member {
  name: string;
  /** Address that other hosts use for SSH. @default its name */
  address: string;
  isOnline: boolean;
}

interface Membership {
  members: Member[];
  /** True for a host without a cluster. */
  isQuorate: boolean;
}

interface StatusEntry {
  type: "cluster" | "node";
  name: string;
  ip?: string;
  online?: number;
  quorate?: number;
}

interface HaStatus {
  manager_status: { node_status?: Record<string, string> };
  lrm_status?: Record<string, { mode?: string }>;
}

export class HostControl {
  private readonly api: Pick<ProxmoxApi, "call">;

  constructor(api: HostControl["api"]) {
    this.api = api;
  }

  async membership(): Promise<Membership> {
    const entries = await this.api.call<StatusEntry[]>("GET", "/cluster/status");
    return {
      members: entries
        .filter(({ type }) => type === "node")
        .map(({ name, ip, online }) => ({ name, address: ip ?? name, isOnline: Boolean(online) })),
      isQuorate: entries.every(({ type, quorate }) => type !== "cluster" || quorate),
    };
  }

  /** Returns whether the other hosts that are online have the majority of the votes, together with a QDevice. */
  async isQuorateWithout(host: string, { members }: Membership): Promise<boolean> {
    const [nodes, device] = await Promise.all([
      this.api.call<{ node: string; quorum_votes?: string }[]>("GET", "/cluster/config/nodes"),
      this.api.call<{ State?: string; Algorithm?: string }>("GET", "/cluster/config/qdevice"),
    ]);
    const votesOf = (list: typeof nodes) => list.reduce((sum, each) => sum + Number(each.quorum_votes ?? 1), 0);
    const staying = nodes.filter(({ node }) => node !== host && members.some((m) => m.name === node && m.isOnline));
    const deviceVotes = device.State === undefined ? 0 : device.Algorithm === "LMS" ? nodes.length - 1 : 1;
    return 2 * (votesOf(staying) + (device.State === "Connected" ? deviceVotes : 0)) > votesOf(nodes) + deviceVotes;
  }

  /** The host itself answers. The lists of the cluster keep an old value for some seconds. */
  async uptimeSeconds(host: string): Promise<number> {
    return (await this.api.call<{ uptime: number }>("GET", `/nodes/${host}/status`)).uptime;
  }

  /** Returns the types of the running tasks, such as `vzdump`. */
  async tasks(host: string): Promise<string[]> {
    const tasks = await this.api.call<{ type: string }[]>("GET", `/nodes/${host}/tasks?source=active`);
    return tasks.map(({ type }) => type);
  }

  /** Only includes the storages that the token can read. */
  async activeStorages(host: string): Promise<string[]> {
    const all = await this.api.call<{ storage: string; active?: number }[]>("GET", `/nodes/${host}/storage?enabled=1`);
    return all.flatMap(({ storage, active }) => (active ? storage : [])).sort();
  }

  async usesHa(): Promise<boolean> {
    const resources = await this.api.call<{ state?: string }[]>("GET", "/cluster/ha/resources");
    return resources.some(({ state }) => state !== "ignored");
  }

  /** Returns `online` if high availability can start guests on a host, or a state such as `maintenance`. */
  async haState(host: string): Promise<string> {
    const status = await this.api.call<HaStatus>("GET", "/cluster/ha/status/manager_status");
    const state = status.manager_status.node_status?.[host] ?? "online";
    const mode = status.lrm_status?.[host]?.mode ?? "active";
    // While an administrator has disarmed high availability, it ignores all hosts.
    return state !== "online" || mode === "active" || mode === "disarm" ? state : mode;
  }
}
