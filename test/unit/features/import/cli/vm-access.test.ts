import assert from "node:assert/strict";
import { requireVmAccess } from "../../../../../src/features/import/cli/vm-access.ts";
import { serveHttp } from "../../../../../src/lab/loopback.ts";
import { testShared } from "../../../../support/site.ts";

/** Returns the fixes for VM 800. @param granted privileges by path */
async function fixes(config: object, granted: Record<string, string[]>): Promise<string[]> {
  const server = await serveHttp(({ url = "" }, response) => {
    const path = new URL(url, "http://test").searchParams.get("path");
    const lists = url.includes("/roles") ? [{ roleid: "OrreryVMs", privs: "VM.Config.Disk" }] : [];
    const guests = url.includes("/resources") ? [{ type: "qemu", vmid: 800, node: "pve01" }] : lists;
    const privileges = path && { [path]: Object.fromEntries((granted[path] ?? []).map((name) => [name, 1])) };
    response.end(JSON.stringify({ data: privileges || (url.endsWith("/config") ? config : guests) }));
  });
  const before = process.env;
  process.env = { ...before, ORRERY_PROXMOX_MIRROR: server.url, PROXMOX_VE_API_TOKEN: "a@pve!b=secret" };
  try {
    const message = await requireVmAccess(
      testShared(),
      [800, 801].map((vmId) => ({ vmId, host: "pve01" })),
    ).then(() => "", String);
    return message.match(/(?<=fix: ).*/g) ?? (message ? [message] : []);
  } finally {
    process.env = before;
    server.close();
  }
}

describe("the privileges for an import", () => {
  const ofVm = { "/vms/800": ["VM.Config.Disk"] };

  it("include the VM itself", async () => {
    assert.deepEqual(await fixes({}, {}), ["pveum acl modify /vms --users a@pve --roles OrreryVMs"]);
  });

  it("include the storages that the provider asks for a format", async () => {
    const known = {
      scsi0: "nfs:800/vm-800-disk-0.qcow2",
      scsi1: "tank:vm-800-disk-1,format=raw",
      net0: "virtio=BC:24",
    };
    assert.deepEqual(await fixes({ ...known, ide2: "tank:vm-800-cloudinit,media=cdrom" }, ofVm), []);
    assert.deepEqual(await fixes({ scsi0: "tank:vm-800-disk-0,size=20G" }, ofVm), [
      'pveum role add OrreryDisks --privs "Datastore.AllocateSpace Datastore.Audit" && ' +
        "pveum acl modify /storage/tank --users a@pve --roles OrreryDisks",
    ]);
  });

  it("include the owner of a pod's volume, unless they cover the whole storage", async () => {
    const config = { scsi1: "tank:vm-9999-pvc-1,size=1G" };
    assert.deepEqual(await fixes(config, { ...ofVm, "/storage/tank": ["Datastore.Audit"] }), [
      "pveum acl modify /vms/9999 --users a@pve --roles OrreryVMs",
    ]);
    assert.deepEqual(await fixes(config, { ...ofVm, "/storage/tank": ["Datastore.Allocate"] }), []);
  });
});
