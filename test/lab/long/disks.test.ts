import assert from "node:assert/strict";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Machine } from "../../../src/lab/talos/state.ts";
import { runInLab } from "../support/lab-command.ts";
import { silent, TestSite } from "../support/site.ts";

describe("a machine with used disks", () => {
  const site = TestSite.onBareMetal();
  const macAddress = "02:00:00:00:00:11";
  const openebs = { settings: { path: "/var/mnt/bulk", defaultClass: true } };
  const failure = /its user volume bulk is not ready: no disks matched.*1 have not enough space/;
  const set = (keys: object) => site.edit("home", (config) => Object.assign(config, keys));
  const change = (edit: (machine: Machine) => unknown) =>
    site.changeWorld(({ parts }) => void edit(parts.talos?.machines[`metal/${macAddress}`] ?? assert.fail()));
  const installOn = (installDisk: unknown) =>
    set({
      metal: [{ name: "one", suffix: 11, role: "controlplane", macAddress, installDisk, releaseExtensions: false }],
    });
  const hasObject = (pattern: RegExp): boolean =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {}).some(({ objects }) =>
      Object.keys(objects).some((key) => pattern.test(key)),
    );
  async function printed(line: string): Promise<string> {
    const { stdout, stderr } = await runInLab(site.folder, line.split(" "));
    return `${stdout}${stderr}`.replace(/\s+/g, " ");
  }
  after(() => site.remove());

  it("is not installed on its data, even without a preview", async () => {
    set({
      addons: { openebs },
      nodes: { userVolumes: [{ name: "bulk", diskMatch: "!system_disk", minSizeGiB: 100 }] },
    });
    installOn("/dev/sda");
    await site.succeed("up shared");
    await site.pass(60);
    change(({ hardware }) => {
      hardware.disks = [
        { name: "sda", sizeGiB: 4000, isData: true },
        { name: "sdb", sizeGiB: 240, contents: { format: "ext4" }, properties: { model: "SSD", serial: "S2" } },
      ];
    });
    assert.match(await printed("preview home --only"), /would erase \/dev\/sda .*installDisk: { serial: "S2" }/);
    const [{ failure: refusal, changes } = assert.fail()] = (
      await site.run("up home --only", undefined, { previewFirst: false })
    ).stacks;
    assert.match(JSON.stringify(refusal), /would erase \/dev\/sda/);
    assert.deepEqual(
      changes.filter(({ urn }) => urn.includes("talos:")),
      [],
    );
    installOn({ serial: "S2" });
    await printed("exec talosctl -n 10.0.60.11 wipe disk sdb --insecure");
    assert.match(await printed("preview home --only"), /its volume bulk has no room on \/dev\/sda/);
    // The check cannot read this selector.
    set({ nodes: { userVolumes: [{ name: "bulk", diskMatch: "!system_disk && (true)", minSizeGiB: 100 }] } });
    assert.match(await printed("preview home --only"), /installs Talos on \/dev\/sdb \(SSD, 258 GB, sata, empty\)/);
  });

  it("gets no storage add-on until its volume is ready", async () => {
    await assert.rejects(site.succeed("up home --only"), failure);
    assert.equal(hasObject(/^Deployment.*openebs/), false);
    assert.match(await printed("exec --stack home talosctl -n 10.0.60.11 wipe disk sda"), /^ ?$/);
    await site.succeed("up home --only");
    assert.equal(hasObject(/^Deployment.*openebs/), true);
  });

  it("is cordoned as a new node, until its volume is ready", async () => {
    const [one, key] = [{ name: "one", suffix: 11, role: "controlplane", macAddress }, "metal/02:00:00:00:00:21"];
    const two = { name: "two", suffix: 21, role: "worker", macAddress: key.slice("metal/".length) };
    const metal = [one, two].map((each, index) => ({
      ...each,
      installDisk: { serial: `S${index + 2}` },
      releaseExtensions: false,
    }));
    set({ metal, machine: { scheduleOnControlPlanes: true } });
    await site.pass(60);
    site.changeWorld(({ parts }) =>
      parts.talos?.machines[key]?.hardware.disks.push({ name: "sda", sizeGiB: 4000, isData: true }),
    );
    const cordoned = () => Object.values(site.world().parts.kubernetes?.clusters ?? {})[0]?.unschedulable;
    assert.match(await printed("up home --only"), /two stays cordoned until its user volumes are ready/);
    await printed("up home --only");
    assert.deepEqual(cordoned(), ["two"]);
    await printed("exec --stack home talosctl -n 10.0.60.21 wipe disk sda");
    await printed("up home --only");
    assert.deepEqual(cordoned(), []);
  });

  it("reports a volume that Talos cannot mount", async () => {
    const unmounted = /its user volume bulk is not mounted: failed to mount "u-bulk": structure needs cleaning/;
    change((machine) => Object.assign(machine, { mountFaults: { "u-bulk": "structure needs cleaning" } }));
    for (const line of ["status home", "doctor"]) assert.match(await printed(line), unmounted);
    change((machine) => delete machine.mountFaults);
  });

  it("reports a volume that fails later, and still accepts changes", async () => {
    change(({ hardware }) => Object.assign(hardware.disks[0] ?? {}, { isData: true }));
    set({ addons: { openebs: { settings: { ...openebs.settings, defaultClass: false } } } });
    const { home } = await site.succeed("up home --only");
    assert.match(String(home?.warnings), failure);
    assert.match(JSON.stringify(home?.summary.platform.causes), failure);
    assert.deepEqual(Object.values(site.world().parts.kubernetes?.clusters ?? {})[0]?.unschedulable, []);
    for (const line of ["status home", "doctor"]) assert.match(await printed(line), failure);
  });
});

describe("a VM whose user volume finds no disk", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/longhorn-last-replica");
  const volume = { name: "bulk", diskMatch: "!system_disk && disk.size > 150u * GiB", minSizeGiB: 50, maxSizeGiB: 99 };
  const openebs = { delivery: "flux", settings: { path: "/var/mnt/bulk" } };
  const failure = /cannot install add-on openebs: .*no disks matched selector/;
  const set = (keys: object) => site.edit("x", (config) => Object.assign(config, keys));
  const sizes = (): number[] =>
    Object.values(site.world().parts.talos?.machines["vm/50011"]?.partitions ?? {})
      .flat()
      .filter(({ label }) => label !== "EPHEMERAL")
      .map(({ sizeGiB }) => sizeGiB);
  after(() => site.remove());

  it("gets no Flux that would install the storage add-on from Git", async () => {
    const flux = { settings: { repository: { url: "https://git.example.net/clusters.git", takesOver: true } } };
    set({
      workers: {},
      controlPlanes: { count: 1, dataDisksGiB: [100], userVolumes: [volume] },
      addons: { flux, openebs },
    });
    await assert.rejects(site.succeed("up x"), failure);
    const [{ objects } = assert.fail()] = Object.values(site.world().parts.kubernetes?.clusters ?? {});
    assert.doesNotMatch(Object.keys(objects).join("\n"), /openebs|^Deployment.*flux/m);
  });

  it("is refused in the next preview, and gets no HelmRelease after an edit that does not help", async () => {
    set({ addons: { flux: {}, openebs } });
    await assert.rejects(site.succeed("preview x --only"), failure);
    set({ controlPlanes: { count: 1, dataDisksGiB: [101], userVolumes: [volume] } });
    await assert.rejects(site.succeed("up x --only"), failure);
  });

  it("is repaired by a larger disk, and grows with its limit", async () => {
    set({ controlPlanes: { count: 1, dataDisksGiB: [160], userVolumes: [volume] } });
    await site.succeed("up x --only");
    assert.deepEqual(sizes(), [99]);
    set({ controlPlanes: { count: 1, dataDisksGiB: [200], userVolumes: [{ ...volume, maxSizeGiB: 199 }] } });
    const { x } = await site.succeed("up x --only");
    assert.deepEqual(
      x?.summary.platform.causes.filter(({ object }) => object.startsWith("Node")),
      [],
    );
    assert.deepEqual(sizes(), [199]);
  });

  it("is read by an `up` without changes, although the saved talosconfig is gone", async () => {
    const file = join(site.folder, ".orrery/lab/x/talosconfig");
    rmSync(file);
    await site.succeed("up x --only", silent, true);
    assert.ok(existsSync(file));
  });
});
