import assert from "node:assert/strict";
import { addNode, bootstrap, cluster, hardware, kubernetesWithCni, openTestLab, type TestLab } from "./helpers.ts";

describe("src/lab/talos machines", () => {
  let lab: TestLab;

  beforeEach(() => {
    lab = openTestLab();
  });

  afterEach(() => lab.remove());

  const phase = (suffix: number) => lab.talos.api.machines.get(hardware(suffix).key)?.phase;

  it("boots into maintenance mode, installs, reboots and runs", async () => {
    lab.talos.power.powerOn(hardware(11));
    assert.equal(phase(11), "booting");
    await lab.world.clock.sleep(20_000);
    assert.equal(phase(11), "maintenance");
    await addNode(lab, 11, "controlplane");
    assert.equal(phase(11), "installing");
    await lab.world.clock.sleep(60_000);
    assert.equal(phase(11), "rebooting");
    await lab.world.clock.sleep(30_000);
    assert.equal(phase(11), "running");
    lab.talos.power.powerOff(hardware(11).key);
    lab.talos.power.powerOn(hardware(11, { bootImage: undefined }));
    await lab.world.clock.sleep(20_000);
    assert.equal(phase(11), "running", "an installed machine boots from its disk");
  });

  it("stays off the network without disk and image", async () => {
    lab.talos.power.powerOn(hardware(11, { bootImage: undefined }));
    await lab.world.clock.sleep(3_600_000);
    assert.equal(phase(11), "booting");
    assert.equal(lab.records("machine.no-boot-device").length, 1);
  });

  it("goes back to maintenance mode when the disk to install to does not exist", async () => {
    await addNode(lab, 11, "controlplane", { hardware: { disks: [{ name: "vda", sizeGiB: 40 }] } });
    await lab.world.clock.sleep(120_000);
    assert.equal(phase(11), "maintenance");
    assert.deepEqual(lab.records("node.install-failed")[0]?.details, { disk: "/dev/sda" });
  });

  it("lets configured control planes join one at a time after the bootstrap", async () => {
    await cluster(lab, [11, 12, 13]);
    assert.deepEqual(
      lab.records("etcd.quorum").map(({ details }) => `${details?.running}/${details?.members} ${details?.quorum}`),
      ["1/1 true", "2/2 true", "3/3 true"],
    );
  });

  it("makes a second etcd cluster by a second bootstrap", async () => {
    await addNode(lab, 11, "controlplane");
    await addNode(lab, 12, "controlplane");
    await lab.world.clock.sleep(120_000);
    await Promise.all([11, 12].map((suffix) => bootstrap(lab, suffix)));
    assert.deepEqual(
      lab.records("etcd.bootstrap").map(({ subject, details }) => [subject, details?.etcdClusters]),
      [
        ["node11", 1],
        ["node12", 2],
      ],
    );
  });

  it("refuses to bootstrap a member again", async () => {
    await cluster(lab, [11, 12, 13]);
    await assert.rejects(
      bootstrap(lab, 12),
      /rpc error: code = AlreadyExists desc = etcd data directory is not empty$/,
    );
  });

  it("keeps a destroyed member and loses quorum with the next one that stops", async () => {
    await cluster(lab, [11, 12, 13]);
    const clusterId = lab.talos.api.machines.get(hardware(11).key)?.active?.clusterId ?? "";
    lab.talos.power.destroyed(hardware(13).key);
    assert.equal(lab.talos.clusters.hasApi(clusterId), true);
    lab.talos.power.powerOff(hardware(12).key);
    assert.equal(lab.talos.clusters.hasApi(clusterId), false);
    assert.deepEqual(
      lab
        .records("etcd.quorum")
        .slice(-2)
        .map(({ details }) => [details?.running, details?.members, details?.quorum]),
      [
        [2, 3, true],
        [1, 3, false],
      ],
    );
    lab.talos.power.powerOn(hardware(12));
    await lab.world.clock.sleep(20_000);
    assert.equal(lab.talos.clusters.hasApi(clusterId), true);
  });

  it("keeps a control plane out of etcd that has left it, until it boots again", async () => {
    await cluster(lab, [11, 12, 13]);
    const { machines, etcd } = lab.talos.api;
    const machine = machines.get(hardware(13).key);
    assert.ok(machine?.active);
    etcd.leave(machine);
    etcd.considerJoins(machine.active.clusterId);
    await lab.world.clock.sleep(300_000);
    assert.equal(etcd.at(machine), undefined);
    machines.reboot(machine, "test");
    await lab.world.clock.sleep(60_000);
    assert.ok(etcd.at(machine));
  });

  it("loses quorum while the networks of two control planes are interrupted", async () => {
    await cluster(lab, [11, 12, 13]);
    const clusterId = lab.talos.api.machines.get(hardware(11).key)?.active?.clusterId ?? "";
    lab.talos.power.disconnect(hardware(12).key);
    assert.equal(lab.talos.clusters.hasApi(clusterId), true);
    lab.talos.power.disconnect(hardware(13).key);
    assert.equal(lab.talos.clusters.hasApi(clusterId), false);
    await lab.world.clock.sleep(10_000);
    assert.equal(lab.talos.clusters.hasApi(clusterId), true);
  });

  it("does not start again when another encryption is configured than its disks have", async () => {
    await addNode(lab, 11, "controlplane");
    await lab.world.clock.sleep(120_000);
    const { machines } = lab.talos.api;
    const machine = machines.get(hardware(11).key);
    assert.ok(machine?.active);
    machines.reconfigure(machine, { ...machine.active, encryptedVolumes: ["STATE"] }, "now");
    assert.equal(phase(11), "running");
    machines.reboot(machine, "test");
    await lab.world.clock.sleep(3_600_000);
    assert.equal(phase(11), "booting");
    assert.equal(lab.records("node.volumes-failed").length, 1);
  });

  it("refuses a rebuilt control plane whose old member was not removed", async () => {
    await cluster(lab, [11, 12, 13]);
    lab.talos.power.destroyed(hardware(13).key);
    await addNode(lab, 13, "controlplane");
    await lab.world.clock.sleep(300_000);
    assert.deepEqual(
      lab.records("etcd.join-refused").map(({ subject }) => subject),
      ["node13"],
    );
  });

  it("does not reboot a node without a CNI", async () => {
    let cni = false;
    lab.talos.connectKubernetes(kubernetesWithCni(() => cni));
    await cluster(lab, [11]);
    await lab.world.clock.sleep(2 * 3_600_000);
    assert.deepEqual(lab.records("node.reboot", "node.ready"), []);
    cni = true;
    await lab.world.clock.sleep(10_000);
    assert.deepEqual(
      lab.records("node.ready").map(({ subject }) => subject),
      ["node11"],
    );
  });

  it("reboots a control plane whose etcd has not started after 70 minutes", async () => {
    await addNode(lab, 11, "controlplane");
    await lab.world.clock.sleep(70 * 60_000);
    assert.deepEqual(lab.records("node.reboot"), []);
    await lab.world.clock.sleep(120_000);
    assert.deepEqual(
      lab.records("node.reboot").map(({ details }) => details?.reason),
      ["services did not start"],
    );
  });
});
