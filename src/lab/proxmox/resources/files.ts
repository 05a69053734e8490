import { statSync } from "node:fs";
import { basename } from "node:path";
import { z } from "zod";
import { type Properties, withoutNotes } from "../../protocol/properties.ts";
import type { ResourceType } from "../../protocol/provider.ts";
import { withSome } from "../../schema/check-inputs.ts";
import type { DataCenter } from "../datacenter.ts";
import type { FileState } from "../state.ts";
import { addFile, deleteFile, findFile, listFiles, volumeId } from "../storage.ts";
import { define } from "./define.ts";

/** Approximate size of Talos images. */
const imageMiB = 110;

const download = withSome({
  contentType: z.literal("iso"),
  url: z.url({ protocol: /^https?$/ }),
});

export function fileResources(dataCenter: DataCenter): [string, ResourceType][] {
  return [downloadResource(dataCenter), uploadResource(dataCenter)];
}

function downloadResource(dataCenter: DataCenter): [string, ResourceType] {
  const nameOf = ({ fileName, url }: Properties) => fileName ?? basename(new URL(url).pathname);
  const outputsOf = (inputs: Properties): Properties => ({ ...withoutNotes(inputs), fileName: nameOf(inputs) });
  return define({
    token: "proxmoxve:download/file:File",
    defaults: { overwrite: true, uploadTimeout: 600, verify: true },
    type: download,
    validate: ({ checksum, checksumAlgorithm }) =>
      (checksum === undefined) === (checksumAlgorithm === undefined)
        ? []
        : [{ property: "checksum", reason: "must be given with checksumAlgorithm" }],
    replaces: ["checksum", "checksumAlgorithm", "contentType", "datastoreId", "fileName", "nodeName", "url"],
    async create(inputs) {
      const { nodeName: host, datastoreId, contentType, url, checksum, checksumAlgorithm: algorithm } = inputs;
      const id = volumeId(datastoreId, contentType, nameOf(inputs));
      await dataCenter.call("GET /nodes/{node}/query-url-metadata", url, () => dataCenter.host(host));
      // The provider only deletes a file after Proxmox VE has refused to override it.
      const isRefused = checksum === undefined && findFile(dataCenter, host, id);
      if (inputs.overwriteUnmanaged && isRefused) await deleteFile(dataCenter, host, id);
      await addFile(dataCenter, host, datastoreId, {
        contentType,
        name: nameOf(inputs),
        url,
        sizeMiB: imageMiB,
        ...(checksum === undefined ? {} : { checksum: { algorithm, value: checksum } }),
      });
      return { id, outputs: { ...outputsOf(inputs), size: sizeOf(findFile(dataCenter, host, id)) } };
    },
    async read(id, inputs) {
      // The provider treats a file as deleted if it cannot list its storage.
      // Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: fwprovider/nodes/resource_download_file.go (`Read`).
      if (inputs.nodeName && !canList(dataCenter, inputs.nodeName, inputs.datastoreId)) return undefined;
      const found = await readVolume(dataCenter, id, inputs);
      if (!found) return undefined;
      const { host, volume, file } = found;
      const [storage = "", path = ""] = volume.split(":");
      const imported = {
        contentType: file.contentType,
        datastoreId: storage,
        fileName: path.split("/").at(-1),
        nodeName: host,
        url: file.url,
      };
      const current = Object.keys(inputs).length > 0 ? inputs : imported;
      return {
        id: volume,
        inputs: current,
        outputs: { ...outputsOf(current), size: sizeOf(file) },
      };
    },
    update: async (_id, _olds, { size }, news) => ({ ...outputsOf(news), size }),
    delete: (id, inputs) => deleteFile(dataCenter, inputs.nodeName, id),
  });
}

function sizeOf(file: FileState | undefined): number | undefined {
  return file && file.sizeMiB * 1024 ** 2;
}

/** Finds a file by its volume ID, or by the ID for an import, which also contains the host. */
async function readVolume(
  dataCenter: DataCenter,
  id: string,
  inputs: Properties,
): Promise<{ host: string; volume: string; file: FileState } | undefined> {
  const [storage = ""] = id.split(":");
  const host = storage.includes("/") ? (storage.split("/")[0] ?? "") : inputs.nodeName;
  const volume = storage.includes("/") ? id.slice(host.length + 1) : id;
  return dataCenter.call("GET /nodes/{node}/storage/{storage}/content", `${host}/${volume}`, () => {
    const file = findFile(dataCenter, host, volume);
    return file ? { host, volume, file } : undefined;
  });
}

function canList(dataCenter: DataCenter, host: string, storage: string): boolean {
  try {
    listFiles(dataCenter, host, storage);
    return true;
  } catch {
    return false;
  }
}

/** Defines the resource that uploads a local ISO file. */
function uploadResource(dataCenter: DataCenter): [string, ResourceType] {
  return define({
    token: "proxmoxve:index/fileLegacy:FileLegacy",
    defaults: { overwrite: true, timeoutUpload: 1800 },
    type: z.looseObject({ contentType: z.literal("iso"), sourceFile: z.looseObject({}) }),
    replaces: ["contentType", "datastoreId", "fileMode", "nodeName", "sourceFile"],
    async create(inputs) {
      const { path, fileName: name = basename(path) } = inputs.sourceFile;
      const file = statSync(path, { throwIfNoEntry: false });
      if (!file) throw new Error(`failed to open file: open ${path}: no such file or directory`);
      const sizeMiB = file.size / 1024 ** 2;
      const { nodeName: host, datastoreId: storage } = inputs;
      const id = volumeId(storage, "iso", name);
      if (inputs.overwrite === false && findFile(dataCenter, host, id)) {
        throw new Error(`file "${name}" already exists in the datastore`);
      }
      await addFile(dataCenter, host, storage, { contentType: "iso", name, sizeMiB });
      const fileModificationDate = file.mtime.toISOString();
      return { id, outputs: { ...withoutNotes(inputs), fileName: name, fileModificationDate, fileSize: file.size } };
    },
    async read(id, inputs, { fileModificationDate, fileSize }) {
      const found = await readVolume(dataCenter, id, inputs);
      if (!found) return undefined;
      // Source: proxmoxtf/resource/file.go (`fileRead`): a missing file has changed too.
      const file = inputs.sourceFile && statSync(inputs.sourceFile.path, { throwIfNoEntry: false });
      const isChanged = fileModificationDate !== undefined && file?.mtime.toISOString() !== fileModificationDate;
      const current = isChanged ? { ...inputs, sourceFile: { ...inputs.sourceFile, changed: true } } : inputs;
      const outputs = { ...withoutNotes(current), fileName: basename(found.volume), fileModificationDate, fileSize };
      return { id: found.volume, inputs: current, outputs };
    },
    update: async (_id, _olds, oldOutputs, news) => ({ ...oldOutputs, ...withoutNotes(news) }),
    delete: (id, inputs) => deleteFile(dataCenter, inputs.nodeName, id),
  });
}
