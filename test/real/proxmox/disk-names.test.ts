/**
 * Needs two hosts with two local disk storages, and a backup storage. `npm test` compares the lab with the result in
 * ./fixtures. To record it again: `ORRERY_PROXMOX_RECORD=1 npm run test:real:proxmox -- disk-names`.
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { type Backup, backUp } from "./support/backup.ts";
import type { Values } from "./support/client.ts";
import { firstDisks, workOnDisks } from "./support/disk-work.ts";
import { labDiskWork } from "./support/lab-disk-work.ts";
import { deleteGuests, describeWithAdmin, target } from "./support/suite.ts";
import { secondDiskStorage } from "./support/target.ts";

const { api, admin = api, pool, diskStorage } = target;
const second = await secondDiskStorage(target);
const isPossible = target.hosts.length > 1 && second && !second.shared && !diskStorage.shared;

(isPossible ? describeWithAdmin : describe.skip)("the names and options of disks", () => {
  const storages = { first: diskStorage.name, second: second?.name ?? "" };
  const vmid = target.firstVmId + 900;
  const hosts = target.hosts.slice(0, 2);
  const path = () => `/nodes/${hosts[0]}/qemu/${vmid}`;
  const post = (part: string, values?: Values) => admin.change("POST", `${path()}/${part}`, values);
  let backup: Backup | undefined;
  after(() => backup?.remove());
  after(deleteGuests);

  before(async () => {
    const disks = firstDisks.map((disk) => [
      disk.interface,
      `${storages.first}:${disk.size},aio=io_uring,backup=${Number(disk.backup)},cache=none,discard=on,iothread=0,replicate=1,ssd=1`,
    ]);
    const hardware = { bios: "ovmf", efidisk0: `${storages.first}:1,efitype=4m`, scsihw: "virtio-scsi-pci" };
    await admin.change("POST", `/nodes/${hosts[0]}/qemu`, { vmid, pool, ...hardware, ...Object.fromEntries(disks) });
    await post("status/start");
  });

  it("change as in the lab", async () => {
    const real = await workOnDisks({
      async config() {
        const config = JSON.stringify(await admin.get(`${path()}/config`));
        return JSON.parse(
          config.replaceAll(`"${storages.first}:`, '"first:').replaceAll(`"${storages.second}:`, '"second:'),
        );
      },
      move: (disk, storage, source) =>
        post("move_disk", { disk, storage: storages[storage], delete: Number(source === "delete") }),
      resize: (disk, sizeGiB) => admin.change("PUT", `${path()}/resize`, { disk, size: `${sizeGiB}G` }),
      detach: (disk) => post("config", { delete: disk }),
      async attach(disk, source) {
        const config = await admin.get(`${path()}/config`);
        await post("config", { [disk]: typeof source === "string" ? config[source] : `${storages.first}:${source}` });
      },
      remove: (unused) => post("config", { delete: unused }),
      async migrate() {
        await post("migrate", { target: hosts[1], online: 1, "with-local-disks": 1 });
        hosts.reverse();
      },
      stop: () => post("status/stop"),
      async backup() {
        backup = await backUp(admin, path());
      },
      restore: () => backup?.restoreInPlace(),
    });
    if (process.env.ORRERY_PROXMOX_RECORD) {
      writeFileSync(new URL("fixtures/disk-work.json", import.meta.url), `${JSON.stringify(real, undefined, 2)}\n`);
    }
    assert.deepEqual(await labDiskWork(), real);
  });
});
