import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { driftOf } from "../days/conditions.ts";
import { runInLab } from "../support/lab-command.ts";
import { startVms, stopVms, withLab } from "../support/outside-pulumi.ts";
import { TestSite } from "../support/site.ts";
import { expecting } from "../support/unexpected-output.ts";

describe("commands for a downstream cluster", () => {
  const site = new TestSite(["shared", "sol"]).withoutBackups();
  const key = join(site.folder, "key.txt");
  const define = (media: object): void =>
    site.edit("sol", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, overrides: {}, labels: {}, after: undefined });
      config.addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true };
      config.downstream = {
        proxmox: { url: "https://pve01.example.net:8006" },
        clusters: { media: { id: 1, ...media } },
      };
    });
  /** Returns all output of a command. */
  async function orrery(line: string, code = 0): Promise<string> {
    const { code: status, stdout, stderr } = await runInLab(site.folder, line.split(" "));
    assert.equal(status, code, `${line}\n${stderr}${stdout}`);
    return `${stderr}${stdout}`;
  }
  const vms = (prefix = "media-"): string[] =>
    Object.values(site.world().parts.proxmox?.vms ?? {})
      .flatMap(({ config }) => (config.name.startsWith(prefix) ? config.name : []))
      .sort();
  const objectsOf = (kind: string, isInside = false) =>
    Object.entries(site.world().parts.kubernetes?.clusters ?? {})
      .filter(([name]) => name.endsWith("media") === isInside)
      .flatMap(([, { objects }]) => Object.values(objects).filter((object) => object.kind === kind));
  const namesOf = (kind: string, isInside = false): string[] =>
    objectsOf(kind, isInside)
      .map(({ metadata }) => metadata.name)
      .sort();
  const isPaused = (): boolean => objectsOf("Cluster")[0]?.spec.paused === true;
  const lose = (names: string[]): Promise<void> => withLab(site, ({ env }) => stopVms(env, names, "delete"));
  const recover = `recover --key ${key} --yes`;

  before(async () => {
    const identity = await generateX25519Identity();
    writeFileSync(key, identity);
    const publicKey = await identityToRecipient(identity);
    const backup = { endpoint: "https://s3.example.net", bucket: "backups", accessKeyId: "orrery", publicKey };
    site.edit("shared", (config) => Object.assign(config, { backup }));
    define({ workers: 1 });
    await site.succeed("up sol");
  });
  after(() => site.remove());

  it("saves its snapshots in its own folder, and shows them with its etcd and versions", async () => {
    assert.match(await orrery("backup media"), /as s3:\/\/backups\/etcd\/sol\/downstream\/media\/media-/);
    assert.match(
      await orrery("status media"),
      /^sol: healthy.*media: media-workers-\w+ is ready, Talos v1.*media: etcd: \d.*media: backup: \d+ min old/ms,
    );
  });

  it("names the cause of an add-on that has stopped in it", async () => {
    const needSecrets = (needsSecrets: string[]): void =>
      site.changeWorld(({ parts }) => {
        const [, inside] = Object.entries(parts.kubernetes?.clusters ?? {}).find(([id]) => id.endsWith("media")) ?? [];
        Object.assign(inside?.workloads["Deployment.apps/kube-system/cilium-operator"] ?? {}, { needsSecrets });
      });
    needSecrets(["gone"]);
    const text = await orrery("status media --strict", 1);
    needSecrets([]);
    await site.pass(60);
    assert.match(text, /problem: downstream cluster media: add-on cilium: .* secret "gone" not found/);
  });

  it("drills that snapshot", async () => {
    const [{ kinds }] = JSON.parse(/^\{.*/ms.exec(await orrery(`drill media --key ${key} --json`))?.[0] ?? "").clusters;
    assert.ok(kinds.namespaces > 0);
  });

  it("issues credentials, defragments, and collects logs", async () => {
    assert.match(
      await orrery("credentials sol/media ann"),
      /sol\/downstream\/media\/ann\.kubeconfig.*--stack sol\/media/s,
    );
    assert.match(namesOf("ClusterRoleBinding", true).join(), /\bann\b/);
    assert.match(await orrery("defragment media"), /defragmented media-control-plane-/);
    await orrery(`support media --to ${join(site.folder, "support.txt")}`);
    assert.match(site.read("support.txt"), /==> media\/media-control-plane-\w+: logs etcd/);
    assert.match(await orrery("rotate media --talos", 2), /media is a downstream cluster of sol/);
  });

  it("reboots a worker, and ends the pause of an interrupted reboot", async () => {
    const [worker] = vms("media-workers");
    const patch = '{"metadata":{"annotations":{"orrery/paused-by":"reboot"}},"spec":{"paused":true}}';
    await orrery(
      `exec --stack sol kubectl patch clusters.cluster.x-k8s.io media -n media --type merge --patch ${patch}`,
    );
    assert.match(await orrery(`reboot media ${worker}`), new RegExp(`rebooted ${worker}`));
    assert.equal(isPaused(), false);
  });

  it("restores etcd after the loss of its only control plane, and keeps a worker that is newer than the snapshot", async () => {
    const restore = `restore media --from latest --key ${key}`;
    // An earlier run has stopped before it changed etcd, whose quorum has returned.
    const paused = '{"metadata":{"annotations":{"orrery/paused-by":"restore"}},"spec":{"paused":true}}';
    await orrery(
      `exec --stack sol kubectl patch clusters.cluster.x-k8s.io media -n media --type merge --patch ${paused}`,
    );
    assert.match(await orrery(restore, 1), /etcd has a quorum/);
    assert.equal(isPaused(), false);
    define({ workers: 2 });
    await site.succeed("up sol --only");
    const [workers, machines] = [vms("media-workers"), namesOf("Machine")];
    // An interrupted `up` has paused their provider.
    const held = "taloscontrolplanes.controlplane.cluster.x-k8s.io media-control-plane --namespace media";
    const patch = JSON.stringify({ metadata: { annotations: { "cluster.x-k8s.io/paused": "orrery" } } });
    await orrery(`exec --stack sol kubectl patch ${held} --type merge --patch ${patch}`);
    await lose(vms("media-control"));
    const ofSol = /as s3:\S+\/(sol-\S+)/.exec(await orrery("backup sol"))?.[1];
    assert.match(await orrery(`restore media --from ${ofSol} --key ${key}`, 2), /is neither a file nor in/);
    assert.deepEqual(namesOf("Machine"), machines);
    assert.match(await orrery(restore), /replacing media-control-plane-.*restored cluster media.* up sol --refresh/s);
    await site.pass(1800);
    assert.deepEqual(vms("media-workers"), workers);
    assert.deepEqual(namesOf("Node", true), vms());
    assert.equal(isPaused(), false);
  });

  it("is not created again by recover while its VMs are off, and resumes if they match the snapshot", async () => {
    await orrery("backup sol");
    const before = vms();
    await lose(["solcp01"]);
    await withLab(site, ({ env }) => stopVms(env, before));
    assert.match(await orrery(recover, 1), new RegExp(`${before[0]}.*start them`, "s"));
    await withLab(site, ({ env }) => startVms(env, before));
    await site.pass(300);
    await orrery(recover);
    assert.deepEqual([vms(), namesOf("Machine"), isPaused()], [before, before, false]);
  });

  it("stays paused after the restore of older machines, until resume has adopted its VMs", async () => {
    await orrery("backup sol");
    const old = vms();
    define({ workers: 2, renewal: 1 });
    // The second snapshot of a rollout is that of the management cluster.
    await site.run("up sol --only", undefined, { faults: [{ kind: "error", argument: "etcd snapshot", skip: 1 }] });
    await site.pass(300);
    const live = vms();
    await lose(["solcp01"]);
    const mark = site.mark();
    const hint = "resume sol/media";
    assert.match(
      await orrery(recover, 1),
      new RegExp(`without a VM: ${old[0]}.*without a machine: .*${live[0]}.*${hint}`, "s"),
    );
    assert.match(await orrery(recover, 1), new RegExp(hint));
    await site.pass(1800);
    assert.deepEqual([namesOf("Machine"), isPaused()], [old, true]);
    assert.match(await orrery("status sol"), new RegExp(`^sol: degraded.*${hint}`, "ms"));
    assert.match(JSON.stringify(await driftOf(site, "sol")), new RegExp(hint));
    define({ workers: 3, renewal: 1 });
    assert.match(await orrery("up sol --only --yes", 1), new RegExp(hint));
    define({ workers: 2, renewal: 1 });

    assert.match(
      await orrery("resume media"),
      new RegExp(`removed the machine ${old[0]}.*a machine for the VM ${live[0]}`, "s"),
    );
    await orrery(recover);
    await site.succeed("up sol --only --refresh");
    await site.pass(1800);
    assert.deepEqual([vms(), namesOf("Machine"), isPaused()], [live, live, false]);
    assert.deepEqual(
      ["machine.create", "machine.delete", "vm.clone"].flatMap((kind) => site.recordsSince(mark, kind)),
      [],
    );

    define({ workers: 1, renewal: 1 });
    await site.succeed("up sol --only");
    await site.pass(300);
    assert.equal(vms().filter((name) => live.includes(name)).length, 2);
  });

  it("is not deleted during a pause, which resume ends although the stack file no longer has it", async () => {
    const patch = '{"metadata":{"annotations":{"orrery/paused-by":"reboot"}},"spec":{"paused":true}}';
    await orrery(
      `exec --stack sol kubectl patch clusters.cluster.x-k8s.io media -n media --type merge --patch ${patch}`,
    );
    site.edit("sol", (config) => {
      Object.assign(config, {
        downstream: { ...config.downstream, clusters: {} },
        allowDataLoss: ["downstream/media"],
      });
    });
    assert.match(await orrery("up sol --only --yes", 1), /resume sol\/media/);
    assert.equal(objectsOf("Cluster")[0]?.metadata.deletionTimestamp, undefined);
    assert.match(await orrery("resume sol/media"), /manages sol\/media again/);
    await orrery("up sol --only --yes");
    assert.deepEqual(vms(), []);
  });

  it("is not created beside its VMs if it is newer than the snapshot", async () => {
    const snapshot = /as s3:\S+\/(sol-\S+)/.exec(await orrery("backup sol"))?.[1];
    site.edit("sol", (config) => Object.assign(config, { allowDataLoss: undefined }));
    define({ workers: 1 });
    await site.succeed("up sol --only");
    const live = vms();
    await lose(["solcp01"]);
    assert.match(
      await orrery(`${recover} sol --etcd ${snapshot}`, 1),
      new RegExp(`does not know its VMs .*${live[0]}`),
    );
    await site.pass(600);
    assert.deepEqual([vms(), namesOf("Cluster")], [live, []]);

    site.edit("sol", (config) => Object.assign(config, { downstream: { ...config.downstream, clusters: {} } }));
    await orrery(recover);
    assert.deepEqual(vms(), live);
    await lose(live);
    define({ workers: 1 });
    await site.succeed("up sol --only");
    assert.equal(vms().length, 2);
  });

  it("needs its own restore if all its VMs are lost, and only the management cluster gets its snapshot", async () => {
    await orrery("backup media");
    await orrery("backup sol");
    await lose(["solcp01", ...vms()]);
    assert.match(
      await expecting(/cluster media: .* API does not answer/, () => orrery(`${recover} sol --etcd latest`, 1)),
      /media has not come back.*restore sol\/media --from latest/,
    );
    await orrery(`restore sol/media --from latest --key ${key}`);
    await site.pass(900);
    assert.match(await orrery("status media"), /^sol: healthy/m);
    assert.deepEqual([vms().length, namesOf("Node", true), isPaused()], [2, vms(), false]);
  });
});
