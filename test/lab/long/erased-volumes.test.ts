/** A hostPath volume starts empty on new disks, so only Orrery's record shows its loss. */
import assert from "node:assert/strict";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { addBucket } from "../support/recovery-site.ts";
import { readShop } from "../support/shop-site.ts";
import { TestSite } from "../support/site.ts";

const metadata = { name: "files", namespace: "shop" };
const common = { accessModes: ["ReadWriteOnce"], storageClassName: "" };
const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: ["lunawk01"] }];
const volumeAt = (path: string) => ({
  ...{ apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "files" } },
  spec: {
    ...{ ...common, capacity: { storage: "1Gi" }, claimRef: metadata, persistentVolumeReclaimPolicy: "Retain" },
    hostPath: { path, type: "DirectoryOrCreate" },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
  },
});
const claim = {
  ...{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata },
  spec: { ...common, volumeName: "files", resources: { requests: { storage: "1Gi" } } },
};

const causesIn = async (site: TestSite, code: number, ...words: string[]): Promise<string> => {
  const { stacks } = await runCommand(site, code, ...words);
  const { causes } = stacks.find(({ stack }) => stack === "luna").summary.platform;
  return causes.map(({ object, reason, next }) => `${object}: ${reason}; ${next}`).join("\n");
};

describe("a hostPath volume on a replaced disk", function () {
  this.timeout(900_000);
  const site = new TestSite();
  const write = (note: string) =>
    byHand(site, "luna", async ({ api }) => {
      api.world.part("volumeFiles", () => ({})).files = { note };
      api.world.touch();
    });
  const isScheduled = async () => {
    let count = 0;
    await byHand(site, "luna", async ({ api }) => {
      count = api.all("replicationsources.volsync.backube").length;
    });
    return count > 0;
  };
  const causesAfter = (code: number, ...words: string[]) => causesIn(site, code, ...words);
  const lost = /shop\/files: its only copy was on lunawk01, whose disk was replaced; run `.*?(restore luna [^`]*?)`/;

  let key: string;

  before(async () => {
    key = await addBucket(site);
    site.edit("luna", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, overrides: {} });
      config.backup = { volumes: ["shop/files"] };
      const shop = { after: ["openebs"], manifests: [volumeAt("/var/shop"), claim] };
      config.addons = { openebs: { settings: { defaultClass: true } }, shop };
    });
    await site.deploy("luna");
    await write("saved");
    await runCommand(site, 0, "backup", "luna");
  });
  after(() => site.remove());

  it("gets no backup after the loss of its VM, and returns with the printed command", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["lunawk01"], "delete"));
    const causes = await causesAfter(0, "up", "luna", "--only", "--refresh");
    const [, command] = lost.exec(causes) ?? assert.fail(causes);
    assert.match(command, /--at latest/);
    await write("started empty");
    assert.equal(await isScheduled(), false);
    assert.match(JSON.stringify(await runCommand(site, 1, "backup", "luna")), lost);
    await runCommand(site, 0, ...command.split(" "), "--yes");
    assert.deepEqual([(await readShop(site)).volume, await isScheduled()], ["saved", true]);
    assert.equal(await causesAfter(0, "status", "luna", "--strict"), "");
  });

  it("is reported after `replace` has created its VM again, until the user accepts it", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["lunawk01"], "delete"));
    await runCommand(site, 0, "replace", "luna", "lunawk01", "--yes");
    const causes = await causesAfter(1, "status", "luna", "--strict");
    const [, command] = /as it is, run `[^`]*(kubectl [^`]*)`/.exec(causes) ?? assert.fail(causes);
    await byHand(site, "luna", async ({ shell }) => void (await shell(command)));
    await runCommand(site, 0, "backup", "luna");
    assert.equal(await isScheduled(), true);
  });

  it("is reported after a restore of etcd, if its VM was lost with the only control plane", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01", "lunawk01"], "delete"));
    assert.match(JSON.stringify(await runCommand(site, 1, "up", "luna", "--only", "--refresh")), /has lost its data/);
    await runCommand(site, 0, "restore", "luna", "--from", "latest", "--key", key);
    await write("started empty");
    assert.equal(await isScheduled(), false);
    const causes = await causesAfter(0, "up", "luna", "--only", "--refresh");
    const [, command] = lost.exec(causes) ?? assert.fail(causes);
    assert.equal(await isScheduled(), false);
    assert.match(command, /--at 2\S+Z/);
    await runCommand(site, 0, ...command.split(" "), "--yes");
    assert.deepEqual([(await readShop(site)).volume, await isScheduled()], ["saved", true]);
    assert.equal(await causesAfter(0, "status", "luna", "--strict"), "");
  });

  it("returns with `recover`, which leaves no mark", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["lunawk01"], "delete"));
    await write("started empty");
    await runCommand(site, 0, "recover", "luna", "--key", key, "--yes");
    assert.deepEqual([(await readShop(site)).volume, await isScheduled()], ["saved", true]);
    assert.equal(await causesAfter(0, "status", "luna", "--strict"), "");
  });
});

describe("a user volume of a lost VM with a USB device", function () {
  this.timeout(900_000);
  const site = new TestSite();
  after(() => site.remove());
  const doubt = /shop\/files: its only copy was on lunawk01, whose VM was created again.*; check its files first/;

  it("is reported once Kubernetes accepts the mark, and again after the restore of an earlier snapshot", async () => {
    const usbMappings = { stick: [{ host: "pve01", id: "10c4:ea60" }] };
    site.edit("shared", ({ proxmox }) => Object.assign(proxmox, { usbMappings }));
    site.edit("luna", (config) => {
      const overrides = { lunawk01: { usbDevices: ["stick"] } };
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, overrides });
      config.addons = { shop: { manifests: [volumeAt("/var/mnt/data/shop"), claim] } };
    });
    await site.succeed("up luna");
    const { snapshot } = await runCommand(site, 0, "backup", "luna");

    await withLab(site, ({ env }) => stopVms(env, ["lunawk01"], "delete"));
    const faults = [{ provider: "kubectl", argument: "patch persistentvolumeclaims", kind: "error" } as const];
    const { stacks } = await site.run("up luna --only --refresh", undefined, { faults });
    assert.match(stacks.flatMap(({ warnings }) => warnings).join("\n"), /cannot mark the PVCs .* lunawk01/);
    assert.match(await causesIn(site, 0, "up", "luna", "--only"), doubt);

    await withLab(site, ({ env }) => stopVms(env, ["lunacp01"], "delete"));
    assert.match(JSON.stringify(await runCommand(site, 1, "up", "luna", "--only", "--refresh")), /has lost its data/);
    await runCommand(site, 0, "restore", "luna", "--from", snapshot);
    assert.match(await causesIn(site, 1, "status", "luna", "--strict"), doubt);
  });
});
