import { createHash } from "node:crypto";
import { contentOf } from "../charts/image-factory.ts";
import { privilegesOn } from "./access.ts";
import type { DataCenter } from "./datacenter.ts";
import { ProxmoxError } from "./errors.ts";
import { type FileState, fileKey } from "./state.ts";

const transferSeconds = 45;

function usedGiB(dataCenter: DataCenter, host: string, storage: string): number {
  const { files, vms, storages, volumes = {} } = dataCenter.state;
  const prefix = storages[storage]?.shared ? `${storage}:` : `${host}/${storage}:`;
  let used = 0;
  for (const [key, file] of Object.entries(files)) if (key.startsWith(prefix)) used += file.sizeMiB / 1024;
  for (const [key, volume] of Object.entries(volumes)) if (key.startsWith(prefix)) used += volume.sizeGiB;
  for (const vm of Object.values(vms)) {
    if (!storages[storage]?.shared && vm.host !== host) continue;
    for (const volume of Object.values(vm.volumes)) if (volume.storage === storage) used += volume.sizeGiB;
  }
  return used;
}

/** @throws ProxmoxError if the storage does not have enough free space */
export function reserve(dataCenter: DataCenter, host: string, storage: string, sizeGiB: number): void {
  const free = (dataCenter.state.storages[storage]?.sizeGiB ?? 0) - usedGiB(dataCenter, host, storage);
  if (sizeGiB > free) {
    throw new ProxmoxError(
      500,
      `storage '${storage}' on node '${host}' has not enough free space: ${sizeGiB} GiB needed, ${Math.floor(free)} GiB free`,
    );
  }
}

/** Returns the volume ID of a file: `resources:iso/talos.iso`. */
export function volumeId(storage: string, contentType: string, name: string): string {
  return `${storage}:${contentType}/${name}`;
}

export function findFile(dataCenter: DataCenter, host: string, id: string): FileState | undefined {
  return dataCenter.state.files[fileKey(dataCenter.state, host, id)];
}

/** Returns the files of a storage as the REST API lists them. */
export function listFiles(dataCenter: DataCenter, host: string, storage: string): { volid: string; size: number }[] {
  dataCenter.host(host);
  const { state } = dataCenter;
  // Source: github.com/proxmox/pve-storage, src/PVE/Storage.pm, `activate_storage`.
  if (state.boots?.[host]?.brokenStorages?.includes(storage) && state.boots[host].atMs) {
    throw new ProxmoxError(500, `storage '${storage}' is not online`);
  }
  const prefix = fileKey(state, host, `${storage}:`);
  return Object.entries(state.files)
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, { sizeMiB }]) => ({ volid: `${storage}:${key.slice(prefix.length)}`, size: sizeMiB * 1024 ** 2 }));
}

/** Returns whether the image in a drive exists; true for a drive without an image. */
export function hasImage(dataCenter: DataCenter, host: string, id: string): boolean {
  return ["", "none", "cdrom"].includes(id) || findFile(dataCenter, host, id) !== undefined;
}

interface Checksum {
  algorithm: string;
  value: string;
}

function verify({ url }: FileState, { algorithm, value }: Checksum, suffix = ""): void {
  const hash = createHash(algorithm);
  const got = (url ? hash.update(contentOf(url)) : hash).digest("hex");
  if (got !== value.toLowerCase()) throw new Error(`checksum mismatch: got '${got}' != expect '${value}'${suffix}`);
}

/**
 * Downloads a file into a storage through a host, or uploads it from the client if it has no URL. A download never
 * overwrites a file: with a checksum, it only verifies an existing one.
 * Source: github.com/proxmox/pve-common, src/PVE/Tools.pm, `download_file_from_url`.
 */
export async function addFile(
  dataCenter: DataCenter,
  host: string,
  storage: string,
  { name, checksum, ...file }: FileState & { name: string; checksum?: Checksum },
): Promise<void> {
  const { state, world } = dataCenter;
  const { url, contentType, sizeMiB } = file;
  const id = volumeId(storage, contentType, name);
  const key = fileKey(state, host, id);
  const isRefused = () => url !== undefined && !checksum && state.files[key] !== undefined;
  const problem = `refusing to override existing file '${name}'`;
  const route = `POST /nodes/{node}/storage/{storage}/${url ? "download-url" : "upload"}`;
  await dataCenter.call(route, `${host}/${id}`, async () => {
    dataCenter.host(host);
    dataCenter.storage(storage, contentType);
    if (!/^[A-Za-z0-9._+-]+\.(iso|img)$/i.test(name)) {
      throw new ProxmoxError(400, `filename '${name}': wrong file extension for content type '${contentType}'`);
    }
    reserve(dataCenter, host, storage, sizeMiB / 1024);
    if (isRefused()) throw new ProxmoxError(400, problem);
    // Locks the file: a storage allows parallel downloads of different files only.
    const type = url ? "download" : "imgcopy";
    const task = { host, type, subject: name, seconds: transferSeconds, locks: [`file/${key}`] };
    await dataCenter.runTask(task, () => {
      if (isRefused()) throw new Error(problem);
      const existing = state.files[key];
      if (checksum && existing) return verify(existing, checksum, ", aborting");
      if (checksum) verify(file, checksum);
      state.files[key] = file;
      if (url) state.downloads[key] = (state.downloads[key] ?? 0) + 1;
      world.record(url ? "file.downloaded" : "file.uploaded", key);
    });
  });
}

/** Deletes a file, even if a VM's drive uses it. */
export async function deleteFile(dataCenter: DataCenter, host: string, id: string): Promise<void> {
  await dataCenter.call("DELETE /nodes/{node}/storage/{storage}/content/{volume}", `${host}/${id}`, async () => {
    dataCenter.host(host);
    const path = `/storage/${id.split(":")[0]}`;
    if (!privilegesOn(dataCenter.state, path).includes("Datastore.Allocate"))
      throw new ProxmoxError(403, `Permission check failed (${path}, Datastore.Allocate)`);
    if (!findFile(dataCenter, host, id)) return;
    await dataCenter.runTask({ host, type: "imgdel", subject: id, seconds: 1 }, () => {
      delete dataCenter.state.files[fileKey(dataCenter.state, host, id)];
      dataCenter.world.record("file.deleted", `${host}/${id}`);
    });
  });
}
