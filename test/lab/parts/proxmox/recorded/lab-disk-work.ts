import { Administration } from "../../../../../src/lab/proxmox/administration.ts";
import { openRest } from "../../../../../src/lab/proxmox/rest.ts";
import type { SavedVm } from "../../../../../src/lab/proxmox/state.ts";
import { newDataCenter, talosIso, tokens, vmArgs } from "../data-center.ts";
import { Client } from "./client.ts";
import { firstDisks, workOnDisks } from "./disk-work.ts";

/** Does the work in the lab's Proxmox VE. */
export async function labDiskWork(): Promise<Record<string, string[]>> {
  const { dataCenter, vms, apiToken, create } = newDataCenter();
  const [admin, id] = [new Administration(vms), 102_021];
  for (const name of ["first", "second"]) {
    dataCenter.state.storages[name] = { shared: false, content: ["images"], sizeGiB: 100 };
  }
  await create(tokens.download, talosIso);
  const disks = firstDisks.map((disk) => ({ ...disk, datastoreId: "first", discard: "on", ssd: true }));
  await create(tokens.vm, vmArgs(id, { disks, efiDisk: { datastoreId: "first", type: "4m" } }));
  const rest = await openRest(dataCenter, vms);
  let backup: SavedVm;
  try {
    return await workOnDisks({
      config: () => new Client(rest.url, apiToken).get(`/nodes/${admin.vm(id).host}/qemu/${id}/config`),
      move: (disk, storage, source) => admin.move(id, disk, storage, { deleteSource: source === "delete" }),
      resize: (disk, sizeGiB) => admin.resize(id, disk, sizeGiB),
      detach: (disk) => admin.detach(id, disk),
      attach: (disk, source) =>
        typeof source === "string" ? admin.reattach(id, source, disk) : admin.attach(id, disk, source, "first"),
      remove: (unused) => admin.remove(id, unused),
      migrate: () => admin.migrate(id, admin.vm(id).host === "pve01" ? "pve02" : "pve01"),
      stop: () => vms.stop(id),
      backup: () => {
        backup = admin.backup(id);
      },
      restore: () => admin.restoreInPlace(id, backup),
    });
  } finally {
    rest.close();
  }
}
