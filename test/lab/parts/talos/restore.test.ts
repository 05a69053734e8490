import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { mock } from "node:test";
import { Backup } from "../../../../src/features/backups/operations/backup.ts";
import { markErasures } from "../../../../src/features/backups/operations/data/erasures.ts";
import { Restore, type RestoreOptions } from "../../../../src/features/backups/operations/restore/restore.ts";
import { grantsOf, newUser } from "../../../../src/operations/access/roles.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { type NodeAddress, Talosctl } from "../../../../src/operations/clients/talosctl.ts";
import { ClusterLock } from "../../../../src/operations/guards/cluster-lock.ts";
import { identityOf } from "../../../../src/operations/snapshots/identity.ts";
import { decryptLikeOpenssl, encryptLikeOpenssl } from "../../../support/openssl-format.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("backup and restore of etcd", () => {
  const names = ["node11", "node12", "node13"];
  let rig: Rig;
  let file: string;

  const base = () => ({ ...rig.options, folder: join(rig.lab.folder, "snapshots") });
  const record = () => join(rig.lab.folder, "restoring");
  const restore = (more: Partial<RestoreOptions> = {}) =>
    new Restore({
      ...base(),
      healthTimeoutSeconds: 3000,
      snapshot: { name: "first", file },
      identities: () => [],
      wipe: [],
      record: record(),
      ...more,
    }).run();
  const objects = () => rig.kubernetes().state.objects;
  const changes = () => rig.events("node.reset", "etcd.restore");
  const members = () => rig.lab.talos.api.etcdOf(rig.machineOf("node11")).members.map(({ name }) => name);
  const stopAt = (text: string) => ({
    log(message: string) {
      if (message.includes(text)) throw new Error("interrupted");
    },
  });

  /** Leaves machines as `up` does after it has created them again: configured, and without data. */
  async function lose(...lost: string[]) {
    for (const name of lost) rig.lab.talos.api.machines.wipe(rig.machineOf(name), true);
    delete objects()["Namespace./shop"];
    await rig.lab.world.clock.sleep(60_000);
    changesBefore = changes().length;
  }
  let changesBefore = 0;
  const changesSince = () => changes().slice(changesBefore);

  function written(content: Buffer | string): Partial<RestoreOptions> {
    const other = join(rig.lab.folder, "other");
    writeFileSync(other, content);
    return { snapshot: { name: "other", file: other } };
  }

  beforeEach(async () => {
    rig = await openRig("v1.13.9", [11, 12, 13]);
    objects()["Namespace./shop"] = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } } as never;
    file = await new Backup(base()).run();
    changesBefore = 0;
  });
  afterEach(() => rig.close());

  /** Restores a cluster whose nodes keep their saved state for a while. Returns the time from its end to that of the restore. */
  async function restoreWithSavedNodes(forMs: number, logged: string[] = []): Promise<number> {
    const clusters = rig.lab.talos.kubernetes() ?? assert.fail();
    const { clock } = rig.lab.world;
    const list = clusters.list.bind(clusters);
    const saved = structuredClone(list(rig.machineOf("node11").active.clusterId, "nodes"));
    assert.deepEqual(
      saved.map(({ status }) => status.conditions[0].status),
      ["True", "True", "True"],
    );
    // As for a node whose clock is behind when it boots.
    for (const { status } of saved) status.conditions[0].lastHeartbeatTime = "2099-01-01T00:00:00Z";
    await clock.sleep(60_000);
    await lose(...names);
    let reportsMs = Number.POSITIVE_INFINITY;
    clusters.list = (id, type, ...rest) =>
      type === "nodes" && clock.nowMs < reportsMs ? saved : list(id, type, ...rest);
    await restore({
      log(message) {
        logged.push(message);
        if (message.includes("to report their state")) reportsMs = clock.nowMs + forMs;
      },
    });
    return clock.nowMs - reportsMs;
  }

  it("ends once a lost node no longer has the readiness of the snapshot", async () => {
    const logged = [];
    const lateMs = await restoreWithSavedNodes(40_000, logged);
    assert.ok(lateMs >= 0 && lateMs < 90_000, `it ended ${lateMs} ms after the report`);
    assert.doesNotMatch(logged.join("\n"), /has not reported/);
  });

  it("names the nodes that keep the readiness of the snapshot", async () => {
    const logged = [];
    await restoreWithSavedNodes(3_600_000, logged);
    assert.match(
      logged.join("\n"),
      /^warning: nodes may only be Ready in the restored snapshot: node11 has not reported since its boot; node12/m,
    );
  });

  it("gives the reason if it cannot read a boot ID", async () => {
    const logged = [];
    const message = "error reading file: connection reset";
    rig.lab.world.faults.add({ provider: "talosctl", operation: "read", kind: "error", message, times: 1000 });
    await restoreWithSavedNodes(0, logged);
    assert.match(logged.join("\n"), /^warning: .*cannot read the boot ID of node11: .*connection reset/m);
  });

  it("does not revive a personal kubeconfig that was revoked after the snapshot", async () => {
    const person = { name: "alice", role: "admin", untilMs: Date.now() + 3_600_000 } as const;
    const [binding = assert.fail()] = grantsOf(newUser(person), person);
    const keys = () => Object.keys(objects()).filter((key) => key.includes(":alice:"));
    rig.kubernetes().create(binding as never);
    file = await new Backup(base()).run();
    delete objects()[keys()[0] ?? assert.fail()];
    await lose(...names);
    const lines: string[] = [];
    await restore({ log: (line) => void lines.push(line) });
    assert.deepEqual(keys(), []);
    assert.match(lines.join("\n"), /revoked the kubeconfigs of alice/);
  });

  it("marks the hostPath volume of a wiped node as lost, also after another restore, until it is accepted", async () => {
    const volumes = {
      wiped: ["node11", "/var/shop"],
      disk: ["node11", "/var/mnt/bulk"],
      away: ["node12", "/var/shop"],
    };
    for (const [name, [node, path]] of Object.entries(volumes)) {
      const metadata = { name, namespace: "default" };
      const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: [node] }];
      const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
      const common = { accessModes: ["ReadWriteOnce"], storageClassName: "" };
      const spec = { ...common, capacity: { storage: "1Gi" }, claimRef: metadata, hostPath: { path }, nodeAffinity };
      const wanted = { ...common, volumeName: name, resources: { requests: { storage: "1Gi" } } };
      rig.kubernetes().create({ apiVersion: "v1", kind: "PersistentVolume", metadata: { name }, spec });
      rig.kubernetes().create({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: wanted });
    }
    file = await new Backup(base()).run();
    await lose("node12", "node13");
    const erasures = join(rig.lab.folder, "erased-nodes");
    await restore({ wipe: names, erasures });
    const marked = () => Object.values(objects()).filter(({ metadata }) => metadata.annotations?.["orrery/data-lost"]);
    const markedNames = () => marked().map(({ metadata }) => metadata.name);
    assert.deepEqual(markedNames(), ["wiped"]);

    await lose(...names);
    await restore({ erasures });
    assert.deepEqual(markedNames(), ["wiped"]);

    delete marked()[0].metadata.annotations["orrery/data-lost"];
    await markErasures(erasures, new LiveCluster(rig.options.cluster));
    await lose(...names);
    await restore({ erasures });
    assert.deepEqual([markedNames(), existsSync(erasures)], [[], false]);
  });

  it("refuses while etcd has a quorum, then restores new machines from a file in the format of openssl", async () => {
    await assert.rejects(restore({ wipe: names }), {
      message:
        "cannot restore cluster luna: etcd has a quorum on node11, node12, node13, and a restore would discard its data; " +
        "`up` replaces individual control plane nodes",
    });
    assert.deepEqual(changes(), []);

    const { password } = identityOf(await rig.options.machineConfiguration("node11"));
    const plain = decryptLikeOpenssl(password, readFileSync(file));
    await lose(...names);
    await restore(written(encryptLikeOpenssl(password, plain)));
    assert.deepEqual(changesSince(), ["etcd.restore node11"]);
    assert.deepEqual(members().sort(), names);
    assert.ok(objects()["Namespace./shop"]);
    await assert.rejects(restore(), /etcd has a quorum/);
  });

  it("changes nothing for a wrong snapshot, without consent, or while a control plane is away", async () => {
    await lose("node12", "node13");
    const wipe = names;
    const good = readFileSync(file);
    const flipped = Buffer.from(good);
    flipped.writeUInt8(good.readUInt8(40) ^ 1, 40);
    const foreign = '{"etcd":"1","keys":["/registry/secrets/kube-system/bootstrap-token-000000"]}\n';
    const damaged = "other is damaged, or not an etcd snapshot: its checksum does not match; use another snapshot";
    for (const [content, message] of [
      [flipped, damaged],
      ["", damaged],
      [good.subarray(0, -5), "cannot decrypt snapshot other: it is from another cluster, or damaged"],
      [
        Buffer.concat([Buffer.from(foreign), createHash("sha256").update(foreign).digest()]),
        "other is not a snapshot of cluster luna: it is from a cluster with other secrets",
      ],
    ] as const) {
      await assert.rejects(restore({ wipe, ...written(content) }), { message });
    }
    rig.machineOf("node11").systemFiles = { "/var/lib/longhorn/replicas/pvc-1-a": "pvc-1" };
    await assert.rejects(restore(), {
      message:
        "cannot restore cluster luna: old etcd data is on node11; deleting it also deletes all volumes on the system disk; " +
        "on node11, these include /var/lib/longhorn/replicas/pvc-1-a; to allow this, add --wipe node11",
    });
    rig.lab.talos.api.machines.powerOff(rig.machineOf("node13").hardware.key);
    const messages = [];
    const log = (message) => messages.push(message);
    await assert.rejects(
      restore({ wipe, log, healthTimeoutSeconds: 60 }),
      /not all control plane nodes are available: .*node13/,
    );
    assert.match(messages.join("\n"), /waiting for node13/);
    assert.deepEqual(changesSince(), []);
  });

  it("refuses if control planes that were booting form a quorum while it waits for them", async () => {
    for (const name of ["node12", "node13"]) rig.lab.talos.api.machines.reboot(rig.machineOf(name), "test");
    await assert.rejects(restore({ wipe: names }), /etcd has a quorum/);
    assert.deepEqual(changes(), []);
  });

  it("deletes nothing if etcd gets a quorum while the old data is saved", async () => {
    await lose("node12", "node13");
    const other = async () => void (await restore({ wipe: ["node11"] }));
    rig.lab.world.faults.add({ operation: "copy", kind: "meanwhile", happens: other, times: 1 });
    await assert.rejects(restore({ wipe: ["node11"] }), /etcd now has a quorum on node11/);
    assert.deepEqual(changesSince(), ["node.reset node11", "etcd.restore node11"]);
  });

  it("keeps other runs out as soon as Kubernetes answers", async () => {
    await lose(...names);
    let refusal: Promise<unknown> | undefined;
    const log = (message: string) => {
      if (message.includes("to join etcd"))
        refusal = new ClusterLock({ ...base(), command: "up" }).hold().catch(String);
    };
    // The restore must not end, and release its lock, before the other run has asked for it.
    const { etcdMembers } = Talosctl.prototype;
    const slow = mock.method(Talosctl.prototype, "etcdMembers", async function (this: Talosctl, node: NodeAddress) {
      await refusal;
      return etcdMembers.call(this, node);
    });
    await restore({ log }).finally(() => slow.mock.restore());
    assert.match(String(await refusal), /another run is changing the nodes of cluster luna \(restore on /);
  });

  it("continues after an interruption at each step, saves the old data, and restores once", async () => {
    await lose("node12", "node13");
    const wipe = ["node11"];
    for (const step of ["deleting the old data", "restoring first", "waiting for Kubernetes"]) {
      await assert.rejects(restore({ wipe, ...stopAt(step) }), {
        message: "the restore of cluster luna has stopped: interrupted; the same command continues it",
      });
    }
    assert.match((await restore({ wipe })) ?? "", /^\d{4}-/);
    assert.deepEqual(changesSince(), ["node.reset node11", "etcd.restore node11"]);
    assert.deepEqual(members().sort(), names);
    assert.ok(objects()["Namespace./shop"]);
    assert.ok(readdirSync(base().folder).some((name) => name.endsWith("-replaced-on-node11.db.enc")));
    assert.equal(existsSync(record()), false);
  });

  it("reboots the workers that have kept their pods, one at a time, and each once despite an interruption", async () => {
    rig.close();
    rig = await openRig("v1.13.9", [11, 21, 22, 23, 24]);
    file = await new Backup(base()).run();
    await lose("node11");
    const { machines } = rig.lab.talos.api;
    machines.reboot(rig.machineOf("node23"), "test");
    machines.powerOff(rig.machineOf("node24").hardware.key);
    await rig.lab.world.clock.sleep(60_000);
    const before = rig.events("node.reboot", "node.running").length;
    await assert.rejects(restore(stopAt("rebooting node22")), /has stopped: interrupted/);
    await restore();
    assert.deepEqual(rig.events("node.reboot", "node.running").slice(before), [
      "node.reboot node21",
      "node.running node21",
      "node.reboot node22",
      "node.running node22",
    ]);
    assert.ok(rig.calls.some((call) => /::23 service kubelet restart/.test(call)));
    assert.ok(
      rig.logged.includes("node24 has not answered; if it has been running since before the restore, reboot it"),
    );
  });

  it("does not take the record of an old restore for this one, and names the workers that it has left", async () => {
    rig.close();
    rig = await openRig("v1.13.9", [11, 21]);
    file = await new Backup(base()).run();
    await lose("node11");
    await assert.rejects(restore(stopAt("rebooting node21")), /has stopped/);
    const yesterday = new Date(Date.now() - 86_400_000);
    utimesSync(record(), yesterday, yesterday);
    await assert.rejects(restore(), /etcd has a quorum/);
    assert.match(rig.logged.at(-1) ?? "", /^warning: the restore from \S+ was interrupted; reboot node21 unless/);
    assert.equal(existsSync(record()), false);
  });

  it("starts an empty etcd without a snapshot, under the same conditions", async () => {
    const empty = { snapshot: undefined };
    await assert.rejects(restore(empty), /etcd has a quorum/);
    await lose("node11", "node12");
    objects()["Namespace./later"] = { apiVersion: "v1", kind: "Namespace", metadata: { name: "later" } } as never;
    await assert.rejects(restore(empty), /add --wipe node13$/);
    await assert.rejects(restore({ ...empty, wipe: names, ...stopAt("waiting for Kubernetes") }), /has stopped/);
    await assert.rejects(restore(), /etcd has a quorum/);
    await restore(empty);
    assert.equal(objects()["Namespace./later"], undefined);
    assert.deepEqual(changesSince(), ["node.reset node13"]);
    assert.deepEqual(members().sort(), names);
  });

  it("backs up the last member without a quorum, and restores its newer data", async () => {
    await lose("node11", "node12");
    objects()["Namespace./newer"] = { apiVersion: "v1", kind: "Namespace", metadata: { name: "newer" } } as never;
    file = await new Backup(base()).run();
    delete objects()["Namespace./newer"];
    await restore({ wipe: ["node13"] });
    assert.ok(objects()["Namespace./newer"]);
  });
});
