import assert from "node:assert/strict";
import { join } from "node:path";
import { Backup } from "../../../../src/features/backups/operations/backup.ts";
import { Restore } from "../../../../src/features/backups/operations/restore/restore.ts";
import { bootstrapState } from "../../../../src/operations/clients/bootstrap-state.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { NodeChanges } from "../../../../src/operations/gate/node-changes.ts";
import { describeBroken } from "../../../../src/operations/health/broken-nodes.ts";
import { bootstrap } from "../../../../src/operations/nodes/bootstrap.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("control planes with Talos 1.15", () => {
  const names = ["node11", "node12", "node13"];
  let rig: Rig;
  afterEach(() => rig.close());
  const voters = () => names.filter((name) => rig.lab.talos.api.etcd.votes(rig.machineOf(name)));

  it("have no etcd service without a cluster, and are restored", async () => {
    rig = await openRig("v1.15.0", [11, 12, 13]);
    const options = { ...rig.options, folder: join(rig.lab.folder, "snapshots") };
    const snapshot = { name: "first", file: await new Backup(options).run() };
    for (const name of names.slice(0, 2)) rig.lab.talos.api.machines.wipe(rig.machineOf(name), true);
    await rig.lab.world.clock.sleep(120_000);
    const { nodes } = options.cluster;
    await new LiveCluster(options.cluster).connect().then(async ({ talosctl }) => {
      await assert.rejects(talosctl.service(nodes[0], "etcd"), /service "etcd" is not registered/);
      assert.equal(await bootstrapState(nodes.slice(0, 2), talosctl), "empty");
    });

    const record = join(rig.lab.folder, "restoring");
    const more = { healthTimeoutSeconds: 3000, identities: () => [], wipe: ["node13"] };
    await new Restore({ ...options, ...more, snapshot, record }).run();
    assert.equal(rig.events("etcd.restore").length, 1);
    assert.deepEqual(voters(), names);
  });

  it("are bootstrapped once", async () => {
    rig = await openRig("v1.15.0", [11, 12, 13]);
    for (const name of names) rig.lab.talos.api.machines.wipe(rig.machineOf(name), true);
    const { name: cluster, talos, nodes: controlPlanes, talosconfig } = rig.options.cluster;
    const run = async () => bootstrap({ cluster, talos, controlPlanes, timeoutSeconds: 3000 }, await talosconfig());
    await rig.lab.world.clock.sleep(120_000);
    assert.deepEqual([await run(), await run()], ["bootstrapped", "exists"]);
    assert.deepEqual(voters(), names);
  });

  const withFlag = (flag: string) => ({ cluster: { etcd: { extraArgs: { [flag]: "5000" } } } });

  it("restart etcd as soon as its flags change, so that a wrong one must not reach a second member", async () => {
    rig = await openRig("v1.15.0", [11, 12, 13]);
    await assert.rejects(rig.change("node12", withFlag("election-timout")), /etcd on node12 is not a healthy/);
    await assert.rejects(rig.change("node13", withFlag("election-timout")), /node13 was not changed.*node12/);
    assert.deepEqual(rig.events("etcd.restart"), ["etcd.restart node12"]);
    await rig.change("node12", withFlag("election-timeout"));
    assert.deepEqual(voters(), names);
  });

  it("get a correction after a wrong flag has stopped their only member", async () => {
    rig = await openRig("v1.15.0", [11]);
    await assert.rejects(rig.change("node11", withFlag("election-timout")), /node11.*etcd/);
    await rig.change("node11", withFlag("election-timeout"));
    assert.ok(rig.lab.talos.api.etcd.votes(rig.machineOf("node11")));
  });

  it("are upgraded from 1.14", async () => {
    rig = await openRig("v1.14.1", [11, 12, 13]);
    await rig.upgrade({ kubernetes: "1.32.10" }).run();
    await rig.upgrade({ kubernetes: "1.33.13" }).run();
    await rig.upgrade({ to: "v1.15.0", kubernetes: "1.33.13" }).run();
    assert.deepEqual(
      names.map((name) => rig.machineOf(name).installed?.talosVersion),
      Array(3).fill("v1.15.0"),
    );
    assert.deepEqual(voters(), names);
  });
});

describe("a volume with a TPM key and without a disk", () => {
  let rig: Rig;
  afterEach(() => rig.close());
  const volume = {
    ...{ apiVersion: "v1alpha1", kind: "UserVolumeConfig", name: "data" },
    provisioning: { diskSelector: { match: "disk.size > 500u * GiB" }, minSize: "1GiB" },
    encryption: { provider: "luks2", keys: [{ slot: 0, tpm: {} }] },
  };

  /** Returns why the worker is not ready after its next boot. */
  async function bootWith(talos: string): Promise<string | undefined> {
    rig = await openRig(talos, [11, 21]);
    // With a single disk, the lab assumes that a machine has others that fit.
    rig.machineOf("node21").hardware.disks.push({ name: "sdb", sizeGiB: 10 });
    rig.installedWith("node21", `---\n${JSON.stringify(volume)}\n`);
    rig.lab.talos.api.machines.reboot(rig.machineOf("node21"), "power failure");
    await rig.lab.world.clock.sleep(180_000);
    const { cluster } = rig.options;
    return new LiveCluster(cluster).connect().then(({ talosctl }) => describeBroken(cluster.nodes[1], talosctl));
  }

  it("does not stop a node with Talos 1.14.1", async () => {
    assert.equal(await bootWith("v1.14.1"), undefined);
  });

  it("stops the kubelet from Talos 1.14.9 on, until a change corrects its selector", async () => {
    assert.match(String(await bootWith("v1.14.9")), /no container until .* TPM keys are ready: volume u-data \(failed/);
    const configuration = rig.lab.talos.api.activeConfiguration(rig.machineOf("node21")).replace("500u", "5u");
    const changes = new NodeChanges({ ...rig.options, machineConfiguration: async () => configuration });
    await changes.before("node21");
    await rig.lab.world.clock.hold(rig.lab.talos.api.apply(rig.machineOf("node21"), configuration));
    await changes.after("node21");
    assert.ok(rig.machineOf("node21").ready);
  });
});
