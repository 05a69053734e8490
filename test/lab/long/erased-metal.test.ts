/** A hostPath volume starts empty on the new disk of a bare-metal machine. */
import assert from "node:assert/strict";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { TestSite } from "../support/site.ts";

describe("a hostPath volume of a dead bare-metal machine", function () {
  this.timeout(900_000);
  const site = TestSite.onBareMetal();
  const mac = (end: number) => `02:00:00:00:00:${end}`;
  const volumeOn = (name: string) => {
    const metadata = { name, namespace: "shop" };
    const common = { accessModes: ["ReadWriteOnce"], storageClassName: "" };
    const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [name] }];
    const spec = {
      ...{ ...common, capacity: { storage: "1Gi" }, claimRef: metadata, persistentVolumeReclaimPolicy: "Retain" },
      hostPath: { path: "/var/shop", type: "DirectoryOrCreate" },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    };
    const wanted = { ...common, volumeName: name, resources: { requests: { storage: "1Gi" } } };
    return [
      { apiVersion: "v1", kind: "PersistentVolume", metadata: { name }, spec },
      { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: wanted },
    ];
  };
  const causes = async (): Promise<string> => {
    const { stacks } = await runCommand(site, 0, "status", "home");
    const { causes = [] } = stacks.find(({ stack }) => stack === "home").summary.platform;
    return causes.map(({ object, reason, next }) => `${object}: ${reason}; ${next}`).join("\n");
  };
  let snapshot: string;
  after(() => site.remove());

  it("is reported after `replace`, unlike that of another node, until the user accepts it", async () => {
    const common = { installDisk: "/dev/sda", releaseExtensions: false };
    const one = { ...common, name: "one", role: "controlplane", suffix: 11, macAddress: mac(11) };
    const worker = { ...common, name: "worker", role: "worker", suffix: 21, macAddress: mac(21) };
    const addons = { shop: { manifests: ["one", "worker"].flatMap(volumeOn) } };
    site.edit("home", (config) => Object.assign(config, { addons, metal: [one, worker] }));
    await site.succeed("up home");
    ({ snapshot } = await runCommand(site, 0, "backup", "home"));
    await site.changeWorld(({ parts }) => Object.assign(parts.talos.machines[`metal/${mac(21)}`], { phase: "off" }));
    const spare = { ...worker, macAddress: mac(99), maintenanceAddress: "10.0.60.113" };
    site.edit("home", (config) => Object.assign(config, { metal: [one, spare] }));
    await site.pass(60);
    await site.replace("home", "worker");

    const found = await causes();
    assert.match(found, /shop\/worker: its only copy was on worker, whose disk was replaced/);
    assert.doesNotMatch(found, /shop\/one/);
    const [, command] = /as it is, run `[^`]*(kubectl [^`]*)`/.exec(found) ?? assert.fail(found);
    await byHand(site, "home", async ({ shell }) => void (await shell(command)));
    await runCommand(site, 0, "up", "home", "--only");
    assert.doesNotMatch(await causes(), /shop\//);
  });

  it("is reported after a restore if etcd was on that disk too, unlike the accepted one", async () => {
    await site.changeWorld(({ parts }) => {
      const machine = parts.talos.machines[`metal/${mac(11)}`];
      for (const key of ["installed", "persisted", "active", "etcd", "partitions"]) delete machine[key];
      Object.assign(machine, { phase: "maintenance", hardware: { ...machine.hardware, addresses: ["10.0.60.112"] } });
    });
    site.edit("home", ({ metal }) => Object.assign(metal[0], { maintenanceAddress: "10.0.60.112" }));
    await assert.rejects(site.succeed("up home --only"), /has lost its data/);
    await runCommand(site, 0, "restore", "home", "--from", snapshot);

    const found = await causes();
    assert.match(found, /shop\/one: its only copy was on one, whose disk was replaced/);
    assert.doesNotMatch(found, /shop\/worker/);
  });
});
