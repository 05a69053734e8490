/** The hosts in the environment, and the part of them that belongs to the test. */
import { Client, type Open } from "./client.ts";

export interface Target {
  /** Has the token of the manual, like the program. */
  api: Client;
  /** Does what an administrator would do. Tests that change the whole data center are skipped without it. */
  admin?: Client;
  /** Up to three. */
  hosts: string[];
  pool: string;
  /** Cluster ID, which is also the VLAN. */
  id: number;
  firstVmId: number;
  lastVmId: number;
  bridge: string;
  factory: string;
  imageStorage: Storage;
  diskStorage: Storage;
}

interface Storage {
  name: string;
  shared: boolean;
}

let found: Promise<Target> | undefined;

/** @throws Error if the environment is incomplete, or if the test would touch guests that it has not created */
export function target(): Promise<Target> {
  found ??= discover(process.env);
  return found;
}

/** Returns the guests with the test's IDs, from `/cluster/resources`, in the order of their IDs. */
export async function guestsOf({ api, firstVmId, lastVmId }: Target): Promise<Open[]> {
  const all: Open[] = await api.get("/cluster/resources?type=vm");
  return all.filter(({ vmid }) => vmid >= firstVmId && vmid <= lastVmId).sort((a, b) => a.vmid - b.vmid);
}

export async function discover(env: NodeJS.ProcessEnv): Promise<Target> {
  const { PROXMOX_VE_ENDPOINT: endpoint = "", PROXMOX_VE_API_TOKEN: token, ORRERY_PROXMOX_ADMIN_TOKEN: admin } = env;
  if (!/^https:\/\/[^/@]+\/?$/.test(endpoint) || !token) {
    throw new Error("set PROXMOX_VE_ENDPOINT, such as https://pve01.example.net:8006, and PROXMOX_VE_API_TOKEN");
  }
  const id = Number(env.ORRERY_PROXMOX_ID || 250);
  if (!Number.isInteger(id) || id < 2 || id > 254) {
    throw new Error(`ORRERY_PROXMOX_ID must be a number from 2 to 254, got "${env.ORRERY_PROXMOX_ID}"`);
  }
  const api = new Client(endpoint, token);
  const resources: Open[] = await api.get("/cluster/resources");
  const [firstVmId, lastVmId] = [id * 1000, id * 1000 + 999];
  const used = resources.filter(({ vmid }) => vmid >= firstVmId && vmid <= lastVmId).map(({ vmid }) => vmid);
  if (used.length > 0 && !env.ORRERY_PROXMOX_SITE) {
    throw new Error(
      `the test needs the VM IDs ${used.sort().join(", ")}; set ORRERY_PROXMOX_ID, or delete these guests`,
    );
  }
  // The test deletes the guests with its IDs, so it must see all that exist now.
  if (!("VM.Audit" in ((await api.get("/access/permissions?path=/vms"))["/vms"] ?? {}))) {
    throw new Error("the token needs VM.Audit on /vms: see docs/security.md#create-the-proxmox-api-tokens");
  }
  const pool = env.ORRERY_PROXMOX_POOL || "orrery";
  await api.get(`/pools?poolid=${encodeURIComponent(pool)}`);
  const online = resources.filter(({ type, status }) => type === "node" && status === "online");
  const hosts: string[] = online.map(({ node }) => node).sort();
  if (hosts.length === 0) throw new Error("no host is online");
  return {
    ...{ api, ...(admin ? { admin: new Client(endpoint, admin) } : {}) },
    ...{ hosts: hosts.slice(0, 3), pool, id, firstVmId, lastVmId },
    bridge: env.ORRERY_PROXMOX_BRIDGE || "vmbr0",
    factory: env.ORRERY_PROXMOX_FACTORY || "https://factory.talos.dev",
    imageStorage: await storageFor(api, hosts[0], "iso", "Datastore.AllocateTemplate"),
    diskStorage: await storageFor(api, hosts[0], "images", "Datastore.AllocateSpace"),
  };
}

/** Returns another storage for disks that the token can write to. */
export async function secondDiskStorage({ api, hosts, diskStorage }: Target): Promise<Storage | undefined> {
  const storages = await storagesFor(api, hosts[0], "images", "Datastore.AllocateSpace");
  return storages.find(({ name }) => name !== diskStorage.name);
}

async function storageFor(api: Client, host: string, content: string, privilege: string): Promise<Storage> {
  const [storage] = await storagesFor(api, host, content, privilege);
  if (storage) return storage;
  throw new Error(
    `the token needs ${privilege} on a storage for the content ${content}: see docs/security.md#create-the-proxmox-api-tokens`,
  );
}

/** Returns the storages that the token can write to, the shared ones first. */
async function storagesFor(api: Client, host: string, content: string, privilege: string): Promise<Storage[]> {
  const writable: Storage[] = [];
  const storages: Open[] = await api.get(`/nodes/${host}/storage?enabled=1&content=${content}`);
  storages.sort((a, b) => b.shared - a.shared || a.storage.localeCompare(b.storage));
  for (const { storage: name, shared } of storages) {
    const path = `/storage/${name}`;
    const granted = (await api.get(`/access/permissions?path=${path}`))[path] ?? {};
    if (privilege in granted) writable.push({ name, shared: shared === 1 });
  }
  return writable;
}
