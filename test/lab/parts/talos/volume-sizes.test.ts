import assert from "node:assert/strict";
import { waitForVolumes } from "../../../../src/operations/addons/volume-wait.ts";
import { NodeChanges } from "../../../../src/operations/gate/node-changes.ts";
import { readVolumeCauses } from "../../../../src/operations/observed/platform/volume-causes.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("user volumes on a data disk", () => {
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.11.5", [11, 21]);
    rig.machineOf("node21").hardware.disks.push({ name: "sdb", sizeGiB: 200 });
  });
  afterEach(() => rig.close());

  function volume(name: string, more: object): string {
    const provisioning = { diskSelector: { match: "!system_disk" }, minSize: "10GiB", ...more };
    return `---\n${JSON.stringify({ apiVersion: "v1alpha1", kind: "UserVolumeConfig", name, provisioning })}\n`;
  }
  async function change(documents: string): Promise<number[] | undefined> {
    const text = `${await rig.options.machineConfiguration("node21")}${documents}`;
    const changes = new NodeChanges({ ...rig.options, machineConfiguration: async () => text });
    await changes.before("node21");
    await rig.lab.world.clock.hold(rig.lab.talos.api.apply(rig.machineOf("node21"), text));
    await changes.after("node21");
    return rig.machineOf("node21").partitions?.sdb?.map(({ sizeGiB }) => sizeGiB);
  }

  it("grow with a reboot when a limit rises or is removed, and not for `grow` alone", async () => {
    rig.installedWith("node21", volume("a", { maxSize: "50GiB" }));
    await assert.rejects(change(volume("a", { maxSize: "99GiB" })), /a would stay at 50 GiB.*`grow: true`/);
    assert.deepEqual(await change(volume("a", { maxSize: "50GiB", grow: true })), [50]);
    assert.deepEqual(rig.events("node.reboot"), []);
    assert.deepEqual(await change(volume("a", { maxSize: "99GiB", grow: true })), [99]);
    assert.deepEqual(await change(volume("a", { grow: true })), [200]);
    Object.assign(rig.machineOf("node21").hardware.disks[1] ?? {}, { sizeGiB: 400 });
    assert.deepEqual(await change(volume("a", { minSize: "300GiB", grow: true })), [400]);
  });

  it("only grow at the end of the disk", async () => {
    const both = (a: number, b: number): string =>
      volume("a", { maxSize: `${a}GiB`, grow: true }) + volume("b", { maxSize: `${b}GiB`, grow: true });
    rig.installedWith("node21", both(20, 50));
    await assert.rejects(change(both(30, 50)), /a would stay at 20 GiB, because the partition u-b follows it/);
    assert.deepEqual(await change(both(20, 60)), [20, 60]);
  });

  it("must grow before a new volume takes the space behind them", async () => {
    const [larger, added] = [volume("a", { maxSize: "99GiB", grow: true }), volume("b", { grow: true })];
    rig.installedWith("node21", volume("a", { maxSize: "50GiB", grow: true }));
    await assert.rejects(change(larger + added), /a would stay at 50 GiB, because the new volume b/);
    await change(larger);
    assert.deepEqual(await change(larger + added), [99, 101]);
  });

  it("are refused on a disk with an MBR, which Talos would overwrite", async () => {
    const { disks } = rig.machineOf("node21").hardware;
    const old = () => ({ format: "dos", partitions: [{ format: "ext4", sizeGiB: 200 }] });
    Object.assign(disks[1] ?? {}, { contents: old() });
    await assert.rejects(change(volume("a", {})), /volume a can overwrite \/dev\/sdb.*wipe disk sdb`/);
    rig.installedWith("node21", volume("a", {}));
    assert.deepEqual(await readVolumeCauses(rig.options.cluster, ["node21"]), []);
    assert.equal(disks[1]?.contents, undefined);
    disks.push({ name: "sdc", sizeGiB: 200, contents: old() });
    assert.deepEqual(await change(volume("a", { minSize: "5GiB" })), [200]);
  });

  it("are a cause, and end the wait of an add-on, while the disk has another file system", async () => {
    const { cluster } = rig.options;
    const disk = rig.machineOf("node21").hardware.disks[1] ?? assert.fail();
    const wait = (name: string) => waitForVolumes(cluster, new Map([["node21", [name]]]), 100);
    const states = async () => (await readVolumeCauses(cluster, ["node11", "node21"])).map(({ state }) => state);
    disk.contents = { format: "zfs" };
    rig.installedWith("node21", volume("a", {}));
    assert.deepEqual(await states(), ["failed"]);
    await assert.rejects(wait("a"), /Node node21: its user volume a is not ready: .*1 have wrong format/);
    delete disk.contents;
    await wait("a");
    await assert.rejects(wait("b"), /user volume b is not ready: waiting/);
    assert.deepEqual(await states(), []);
    rig.machineOf("node21").phase = "off";
    assert.deepEqual(await states(), ["unknown"]);
  });
});
