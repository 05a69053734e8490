import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { Machine } from "../../../src/lab/talos/state.ts";
import { withLab } from "../support/outside-pulumi.ts";
import { TestSite } from "../support/site.ts";

const mac = (end: number) => `02:00:00:00:00:${end}`;

describe("the replacement of bare-metal machines", () => {
  const site = TestSite.onBareMetal();
  const names = ["one", "two", "three", "worker"];
  after(() => site.remove());

  before(async () => {
    site.edit("home", (config) => {
      config.addons = {};
      config.rollout = { healthTimeoutSeconds: 240 };
      config.metal = names.map((name, index) => ({
        ...{ name, suffix: 11 + index, macAddress: mac(11 + index), installDisk: "/dev/sda", releaseExtensions: false },
        ...(name === "worker"
          ? { role: "worker", suffix: 21, maintenanceAddress: "10.0.60.114" }
          : { role: "controlplane" }),
      }));
    });
    await site.succeed("up home");
  });

  const set = (name: string, keys: object) =>
    site.edit("home", ({ metal }) => Object.assign((metal as object[])[names.indexOf(name)] ?? assert.fail(), keys));
  const change = (end: number, edit: (machine: Machine) => void) =>
    site.changeWorld(({ parts }) => edit(parts.talos?.machines[`metal/${mac(end)}`] ?? assert.fail()));
  const newDisk = (end: number, address: string) =>
    change(end, (machine) => {
      for (const key of ["installed", "persisted", "active", "etcd", "partitions"] as const) delete machine[key];
      Object.assign(machine, { phase: "maintenance", hardware: { ...machine.hardware, addresses: [address] } });
    });
  const members = () =>
    Object.values(site.world().parts.talos?.etcd ?? {}).flatMap((etcd) =>
      etcd.members.map(({ machine }) => Number(machine.slice(-2))),
    );
  const up = () => site.succeed("up home --only");
  const replace = (name: string) => () => site.replace("home", name);

  async function effectsOf(run: () => Promise<unknown>): Promise<string[]> {
    const mark = site.mark();
    await run();
    const effects = site.recordsSince(mark).filter(({ kind }) => /^node\.(install|reset|reboot)$/.test(kind));
    return effects.map(({ kind, subject }) => `${kind} ${subject}`);
  }

  async function refuses(run: () => Promise<unknown>, message: RegExp): Promise<void> {
    const before = members();
    assert.deepEqual(await effectsOf(() => assert.rejects(run(), message)), []);
    assert.deepEqual(members(), before);
  }

  it("installs a new machine for a dead control plane with `up`, and then shows no changes", async () => {
    change(13, (machine) => Object.assign(machine, { phase: "off" }));
    await refuses(replace("three"), /three does not answer at 10.0.60.13; power it on, or boot an empty machine/);
    set("two", { maintenanceAddress: "10.0.60.12" });
    await refuses(replace("two"), /needs 2 healthy ones \(unhealthy: three\); fix the cause, then run `replace` again/);
    set("three", { macAddress: mac(99), maintenanceAddress: "10.0.60.113" });
    assert.deepEqual(await effectsOf(up), ["node.install three"]);
    assert.deepEqual(members().sort(), [11, 12, 99]);
    assert.deepEqual((await site.succeed("preview home --only")).home?.changes, []);
  });

  it("only installs a machine with a new disk once the stack file has its MAC address", async () => {
    newDisk(14, "10.0.60.114");
    set("worker", { macAddress: undefined });
    await refuses(up, /at 10.0.60.114 is not known as worker; .* set `macAddress` .*02:00:00:00:00:14/);
    set("worker", { macAddress: mac(14) });
    assert.deepEqual(await effectsOf(replace("worker")), ["node.install worker"]);
  });

  it("resets nothing if the plan or the running node contradicts the state", async () => {
    set("two", { suffix: 11, maintenanceAddress: undefined });
    set("one", { suffix: 12 });
    await refuses(replace("two"), /it is deployed at 10.0.60.12, but the stack file sets 10.0.60.11/);
    set("one", { suffix: 11 });
    set("two", { suffix: 12, maintenanceAddress: "10.0.60.12" });
    site.edit("home", (config) => Object.assign(config, { name: "other" }));
    await refuses(replace("two"), /name: cannot change while the cluster is deployed/);
    site.edit("home", (config) => delete config.name);
    const rename = (nodeName: string) => change(12, ({ active }) => Object.assign(active ?? {}, { nodeName }));
    rename("one");
    await refuses(replace("two"), /the machine at 10.0.60.12 is the node one/);
    rename("two");
  });

  it("resets a running machine, and continues once it has the address on the console", async () => {
    await refuses(replace("one"), /a reset deletes its static address; set `maintenanceAddress`/);
    change(11, ({ hardware }) => Object.assign(hardware, { addresses: ["10.0.60.151"] }));
    set("one", { maintenanceAddress: "10.0.60.111" });
    await assert.rejects(replace("one"), /one was reset, but is not in maintenance mode at 10.0.60.111/);
    set("one", { maintenanceAddress: "10.0.60.151" });
    assert.deepEqual(await effectsOf(replace("one")), []);
    assert.deepEqual(members().sort(), [11, 12, 99]);
  });

  it("only retires a running machine with `replace`", async () => {
    set("two", { macAddress: mac(98), maintenanceAddress: "10.0.60.112" });
    await site.pass(60);
    const setData = (isData: boolean) =>
      change(98, ({ hardware }) => Object.assign(hardware.disks[0] ?? {}, { isData }));
    setData(true);
    await refuses(replace("two"), /the installation would erase \/dev\/sda/);
    setData(false);
    await refuses(up, /the old one still runs at 10.0.60.12; `.*replace \w+ two`/);
    assert.deepEqual(await effectsOf(replace("two")), ["node.reset two", "node.install two"]);
    assert.deepEqual(members().sort(), [11, 98, 99]);
    const { phase, persisted } = site.world().parts.talos?.machines[`metal/${mac(12)}`] ?? assert.fail();
    assert.deepEqual([phase, persisted], ["off", undefined]);
  });

  it("installs no spare while the old machine rejects requests, or is ready in Kubernetes", async () => {
    set("worker", { macAddress: mac(97), maintenanceAddress: "10.0.60.117" });
    await site.pass(60);
    change(14, (machine) => Object.assign(machine, { apiFault: "expired" }));
    await refuses(replace("worker"), /can still be running: a machine answers at 10.0.60.21 with an error/);
    change(14, (machine) => Object.assign(machine, { apiFault: "unreachable" }));
    assert.match(String((await site.succeed("preview home --only")).home?.warnings), /cannot install worker: the old/);
    await refuses(up, /can still be running: worker is ready in Kubernetes; .* power it off/);
    change(14, (machine) => Object.assign(machine, { phase: "off" }));
    assert.deepEqual(await effectsOf(replace("worker")), ["node.install worker"]);
  });

  it("names the steps that move Talos to another disk", async () => {
    change(11, ({ hardware }) => void hardware.disks.push({ name: "sdb", sizeGiB: 500, properties: { serial: "B" } }));
    set("one", { installDisk: { serial: "B" } });
    const claimRef = { name: "orders", namespace: "default" };
    const term = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["one"] }] };
    const spec = {
      claimRef,
      local: { path: "/var/orders" },
      nodeAffinity: { required: { nodeSelectorTerms: [term] } },
    };
    const claim = { metadata: claimRef, spec: { volumeName: "orders" }, status: { phase: "Bound" } };
    const volume = {
      "PersistentVolume.//orders": { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "orders" }, spec },
      "PersistentVolumeClaim./default/orders": { apiVersion: "v1", kind: "PersistentVolumeClaim", ...claim },
    };
    const changeObjects = (edit: (objects: object) => unknown) =>
      site.changeWorld(({ parts }) => edit(Object.values(parts.kubernetes?.clusters ?? {})[0]?.objects ?? {}));
    changeObjects((objects) => Object.assign(objects, volume));
    await refuses(replace("one"), /only copy .*default\/orders/);
    changeObjects((objects) => Object.keys(volume).map((key) => Reflect.deleteProperty(objects, key)));
    const step = "-n 10.0.60.11 -e 10.0.60.11 reset --wipe-mode system-disk --reboot --wait=false";
    await refuses(replace("one"), new RegExp(`Talos would stay on /dev/sda.*talosctl ${step}`));
    const args = ["--talosconfig", `${site.folder}/.orrery/lab/home/talosconfig`, ...step.split(" ")];
    await withLab(site, ({ env }) => promisify(execFile)("talosctl", args, { env: { ...process.env, ...env } }));
    await site.pass(60);
    assert.deepEqual(await effectsOf(replace("one")), ["node.install one"]);
    assert.equal(site.world().parts.talos?.machines[`metal/${mac(11)}`]?.systemDisk, "sdb");
  });

  it("prepares the machines for a restore if the quorum is lost", async () => {
    newDisk(98, "10.0.60.112");
    newDisk(99, "10.0.60.113");
    const effects = await effectsOf(() => assert.rejects(up(), /has lost its data/));
    assert.deepEqual(effects, ["node.install two", "node.install three"]);
  });
});
