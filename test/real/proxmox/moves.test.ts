/** The VMs boot nothing. */
import assert from "node:assert/strict";
import { ProxmoxApi } from "../../../machines/proxmox/api.ts";
import { isBootImage, VmDrives } from "../../../machines/proxmox/vms/vm-drive.ts";
import { changesOf } from "../../lab/support/import.ts";
import { siteOfSuite, target } from "./support/suite.ts";

const { hosts, api } = target;
const granted = (await api.get("/access/permissions?path=/"))["/"] ?? {};
const isPossible = hosts.length === 3 && target.diskStorage.shared && "Sys.Console" in granted;

(isPossible ? describe : describe.skip)("control planes with high availability", function () {
  this.bail(true);
  const site = siteOfSuite();
  const suffixes = [11, 12, 13];
  const edit = (settings: object) => site.edit("luna", ({ controlPlanes }) => Object.assign(controlPlanes, settings));
  const vms = () => Promise.all(suffixes.map((suffix) => site.vm(suffix)));
  /** The manager acts every ten seconds, and the lab counts polls. */
  async function patiently(line: string): Promise<void> {
    const { code, output, stderr } = await site.run(line, { ORRERY_POLL_INTERVAL_MS: "1500" });
    assert.equal(code, 0, `${JSON.stringify(output)}\n${stderr.slice(-2000)}`);
  }
  async function assertPlaced(places: string[], members: number): Promise<void> {
    const { resources, disable, errors } = await api.get("/cluster/ha/rules/orrery-luna_apart");
    assert.deepEqual([resources.split(",").length, disable, errors], [members, undefined, undefined]);
    assert.deepEqual(
      (await vms()).map(({ host, status, config }) => `${host} ${status.status} ${config.ide0}`),
      places.map((host) => `${host} running none,media=cdrom`),
    );
  }

  before(async () => {
    // The storage of docs/first-cluster.md, from which no VM can migrate with its image.
    site.edit("shared", ({ proxmox }) => {
      proxmox.storages.local = { shared: false, content: ["iso"] };
      proxmox.imageStorage = "local";
    });
    edit({ count: 3, ha: true });
    await patiently("up luna");
  });

  it("keep running for a change of `ha` after their resources were stored as stopped", async () => {
    await patiently("shutdown --yes");
    await site.refresh("luna", "Haresource");
    await patiently("power-on");
    edit({ ha: { maxRestart: 3 } });
    await patiently("up luna --only");
    for (const suffix of suffixes) {
      const { state, max_restart } = await api.get(`/cluster/ha/resources/vm:${target.firstVmId + suffix}`);
      assert.deepEqual([state, max_restart], ["started", 3]);
    }
  });

  it("keep a speed limit that was set in Proxmox VE", async () => {
    const { path, config } = await site.vm(13);
    await api.change("PUT", `${path}/config`, { scsi0: `${config.scsi0},mbps_rd=50` });
    site.edit("luna", (cluster) => Object.assign(cluster, { overrides: { lunacp03: { diskGiB: 11 } } }));
    assert.match(await site.fail("up luna --only"), /would revert changes in Proxmox VE \(mbps_rd of scsi0\)/);
    await patiently("up luna --only --refresh");
    assert.match((await site.vm(13)).config.scsi0, /mbps_rd=50,.*size=11G/);
  });

  it("report their activity, and restart with the boot image", async () => {
    const drives = new VmDrives(new ProxmoxApi({ insecure: false }, process.env));
    const vm = { vmId: target.firstVmId + 11, host: (await site.vm(11)).host };
    assert.ok(Number.isInteger(await drives.activity(vm)));
    const files: { volid: string }[] = await api.get(`/nodes/${vm.host}/storage/local/content?content=iso`);
    const { volid } = files.find((file) => isBootImage(file.volid)) ?? assert.fail();
    await drives.boot(vm, volid);
    assert.equal(await drives.read(vm), volid);
  });

  it("move to fewer hosts and back, with empty drives", async () => {
    const [, second = "", third = ""] = hosts;
    edit({ hosts: [second, third] });
    await patiently("up luna --only");
    await assertPlaced([second, second, third], 2);
    edit({ hosts });
    await patiently("up luna --only");
    await assertPlaced(hosts, 3);
    assert.deepEqual(changesOf(await site.succeed("preview luna --only --refresh")), []);
  });
});
