/**
 * Finds and removes the objects of a test on the hosts. It doesn't use the Pulumi state, which lacks what an interrupted
 * `up` has created.
 * Source: github.com/proxmox/pve-manager, 9.2.11: PVE/API2/{Pool,Tasks}.pm; github.com/proxmox/pve-access-control, 9.1.1:
 * src/PVE/API2/User.pm (deleting a user also deletes its permissions).
 */

import { messageOf } from "../../../src/model/message.ts";
import type { ProxmoxApi } from "../../../src/proxmox/api.ts";
import { clusterInDescription } from "../../../src/proxmox/vms/vm-arguments.ts";
import { placeholderDescription } from "../../../src/proxmox/vms/vm-ownership.ts";
import { waitUntil } from "../../../src/util/wait.ts";
import { namesOf, type TestRecord } from "./record.ts";

const taskSeconds = 300;

interface Own {
  name: string;
  remove(): Promise<unknown>;
}

interface OwnVm extends Own {
  vmId: number;
  /** Path in the API. */
  path: string;
  config: Record<string, string>;
  isRunning: boolean;
}

export interface Cleanup {
  removed: string[];
  /** Objects that are left, and lists that could not be read. */
  problems: string[];
  /** Disks with one of the test's VM IDs, but without proof that they are the test's. */
  kept: string[];
}

export class HostObjects {
  private readonly record: TestRecord;
  private readonly names: ReturnType<typeof namesOf>;
  private readonly connect: () => ProxmoxApi;
  /** Volumes that this process has seen in the test's VMs. */
  private readonly seenVolumes = new Set<string>();

  constructor(record: TestRecord, connect: () => ProxmoxApi) {
    this.record = record;
    this.names = namesOf(record.id);
    this.connect = connect;
  }

  /** Returns the VMs that have both a planned ID and the test's cluster in their description. */
  async vms(api = this.connect()): Promise<OwnVm[]> {
    const found = [];
    for (const { vmid: vmId, node, type } of await guestsOf(api)) {
      const planned = this.record.vms.find((vm) => vm.vmId === vmId);
      if (!planned || type !== "qemu") continue;
      const path = `/nodes/${node}/qemu/${vmId}`;
      const { description = "", ...config } = await api.call<Record<string, string>>("GET", `${path}/config`);
      const isPlaceholder = description.trim() === placeholderDescription(planned.name);
      if (clusterInDescription(description) !== this.names.cluster && !isPlaceholder) continue;
      for (const value of Object.values(config)) this.seenVolumes.add(String(value).replace(/,.*/s, ""));
      const isRunning = (await api.call<{ status: string }>("GET", `${path}/status/current`)).status === "running";
      const remove = async () => {
        if (isRunning) await api.run("POST", `${path}/status/stop`);
        await api.run("DELETE", path, undefined, taskSeconds);
      };
      found.push({ name: `VM ${vmId}`, vmId, path, config, isRunning, remove });
    }
    return found;
  }

  /** Returns the disks that have outlived their VMs: Proxmox VE only warns if it cannot delete one. */
  async disks(api = this.connect()): Promise<(Own & { isProven: boolean })[]> {
    const guests = await guestsOf(api);
    const found = [];
    for (const { vmId, host, storage } of this.record.vms) {
      if (guests.some(({ vmid }) => vmid === vmId)) continue;
      for (const each of [storage, this.record.moveTo ?? []].flat()) {
        const volumes = await volumesOf(api, host, each, `content=images&vmid=${vmId}`);
        found.push(...volumes.map((volume) => ({ ...volume, isProven: this.seenVolumes.has(volume.id) })));
      }
    }
    return found;
  }

  async images(api = this.connect()): Promise<Own[]> {
    const found = [];
    for (const { host, storage } of this.record.imageStorages) {
      const files = await volumesOf(api, host, storage, "content=iso");
      found.push(...files.filter(({ id }) => id.includes(`-${this.record.schematic}-`)));
    }
    return found;
  }

  /** Removes everything, and then checks that it is gone. A failure doesn't keep it from removing the other objects. */
  async removeAll(): Promise<Cleanup> {
    const api = this.connect();
    const { user, pool, roleSuffix } = this.names;
    const result: Cleanup = { removed: [], problems: [], kept: [] };
    const listed = async (kind: string, path: string, key: string, isOwn: (id: string) => boolean): Promise<Own[]> =>
      (await api.call<Record<string, string>[]>("GET", path))
        .map((entry) => entry[key] ?? "")
        .filter(isOwn)
        .map((id) => ({ name: `${kind} ${id}`, remove: () => api.call("DELETE", `${path}/${id}`) }));
    const users = () => listed("user", "/access/users", "userid", (id) => id === user);
    const kinds: Record<string, () => Promise<Own[]>> = {
      // First, so that a provider that has outlived its command can create nothing more.
      tokens: async () =>
        (await users()).length > 0 ? listed("token", `/access/users/${user}/token`, "tokenid", () => true) : [],
      tasks: () => this.tasks(api),
      VMs: () => this.vms(api),
      disks: async () => {
        const all = await this.disks(api);
        result.kept = all.filter(({ isProven }) => !isProven).map(({ name }) => name);
        return all.filter(({ isProven }) => isProven);
      },
      "boot images": () => this.images(api),
      users,
      roles: () => listed("role", "/access/roles", "roleid", (id) => id.endsWith(roleSuffix)),
      pools: () => listed("pool", "/pools", "poolid", (id) => id === pool),
    };
    for (const [kind, find] of Object.entries(kinds)) {
      try {
        const found = await find();
        const reasons = new Map<string, string>();
        for (const { name, remove } of found) await remove().catch((error) => reasons.set(name, messageOf(error)));
        const left = found.length > 0 ? (await find()).map(({ name }) => name) : [];
        result.removed.push(...found.map(({ name }) => name).filter((name) => !left.includes(name)));
        result.problems.push(...left.map((name) => `cannot remove ${name}: ${reasons.get(name) ?? "it still exists"}`));
      } catch (error) {
        result.problems.push(`cannot list the ${kind}: ${messageOf(error)}`);
      }
    }
    return result;
  }

  /** Returns the running tasks of the test's user. Only a download is stopped: another task would leave its VM locked. */
  private async tasks(api: ProxmoxApi): Promise<Own[]> {
    const found = [];
    for (const host of new Set([...this.record.vms, ...this.record.imageStorages].map(({ host }) => host))) {
      const path = `/nodes/${host}/tasks`;
      const active = async () =>
        (await api.call<{ upid: string; type: string }[]>("GET", `${path}?source=active&limit=1000`)).filter(
          ({ upid }) => upid.includes(`:${this.names.user}!`),
        );
      for (const { upid, type } of await active()) {
        const remove = async () => {
          if (type === "download") await api.call("DELETE", `${path}/${encodeURIComponent(upid)}`);
          const running = async () => (await active()).map((task) => task.upid).filter((each) => each === upid);
          await waitUntil(running, taskSeconds);
        };
        found.push({ name: `task ${upid}`, remove });
      }
    }
    return found;
  }
}

function guestsOf(api: ProxmoxApi): Promise<{ vmid: number; node: string; type: string }[]> {
  return api.call("GET", "/cluster/resources?type=vm");
}

async function volumesOf(api: ProxmoxApi, host: string, storage: string, query: string) {
  const path = `/nodes/${host}/storage/${storage}/content`;
  return (await api.call<{ volid: string }[]>("GET", `${path}?${query}`)).map(({ volid: id }) => ({
    id,
    name: `${id} on ${host}`,
    remove: () => api.run("DELETE", `${path}/${encodeURIComponent(id)}`),
  }));
}
