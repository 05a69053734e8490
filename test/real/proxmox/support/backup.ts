import assert from "node:assert/strict";
import type { Client, Open } from "./client.ts";

export type Backup = Awaited<ReturnType<typeof backUp>>;

/** Backs up a VM to the first storage that takes backups. @param path of the VM: `/nodes/pve01/qemu/250021` */
export async function backUp(api: Client, path: string) {
  const [host, vmid] = path.split("/qemu/");
  const [{ storage } = assert.fail("no storage takes backups")]: Open[] = await api.get(
    `${host}/storage?enabled=1&content=backup`,
  );
  const content = `${host}/storage/${storage}/content`;
  await api.change("POST", `${host}/vzdump`, { vmid, storage, compress: "zstd", remove: 0 });
  const backups: Open[] = await api.get(`${content}?content=backup&vmid=${vmid}`);
  const [{ volid: archive }] = backups.sort((a, b) => b.ctime - a.ctime);
  return {
    archive: archive as string,
    restoreInPlace: () => api.change("POST", `${host}/qemu`, { vmid, archive, force: 1 }),
    remove: () => api.change("DELETE", `${content}/${encodeURIComponent(archive)}`),
  };
}
