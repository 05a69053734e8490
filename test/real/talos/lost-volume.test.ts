/**
 * Starts with the release and the add-ons of `orrery init`, adds an application with a volume of OpenEBS, and loses its worker.
 * Then it deletes PVCs under both reclaim policies. support/platform.ts lists what else it needs.
 * @needs openssl
 * @driver docker
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { parse } from "yaml";
import { clusterText, firstRelease } from "../../../cli/init/templates.ts";
import { stopVms } from "../../lab/support/outside-pulumi.ts";
import { type OutsideBucket, startBucket } from "./support/bucket.ts";
import { driver } from "./support/driver.ts";
import { vendorLocalCharts } from "./support/local-charts.ts";
import { platformCluster } from "./support/platform.ts";
import { busybox, startPod } from "./support/pods.ts";
import { deployForSuite } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await platformCluster();
const { site } = cluster;
const keyFile = join(site.folder, "key.txt");
const labels = { app: "notes" };
const pod = {
  containers: [
    { name: "notes", image: busybox, command: ["sleep", "86400"], volumeMounts: [{ name: "a", mountPath: "/data" }] },
  ],
  volumes: [{ name: "a", persistentVolumeClaim: { claimName: "files" } }],
  terminationGracePeriodSeconds: 1,
};
const claim = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
};
const notes = {
  after: ["openebs"],
  manifests: [
    { ...claim, metadata: { name: "files" } },
    {
      ...{ apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "notes" } },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } },
    },
  ],
};

const kubectl = (line: string): Promise<string> => cluster.kubectl("--namespace=notes", ...line.split(" "));
const onWorker = (file: string): Promise<string> => cluster.talosctl("lunawk01", "read", file);

async function inPod(line: string): Promise<string> {
  await within(180, async () => void (await kubectl("rollout status deployment/notes --timeout=9s")));
  return cluster.kubectl("exec", "--namespace=notes", "deployment/notes", "--", "sh", "-c", line);
}

async function command(line: string): Promise<void> {
  const outcome = await cluster.dataCenter.command(line);
  assert.ok(outcome.ok, JSON.stringify(outcome));
}

/** Backs up a new text, creates an object afterwards, and deletes the worker's VM. Returns the text. */
async function loseWorker(): Promise<string> {
  const text = randomUUID();
  await inPod(`printf ${text} >/data/note`);
  await command("backup luna");
  await kubectl(`create configmap later-${text}`);
  await stopVms(cluster.dataCenter.env, ["lunawk01"], "delete");
  // The driver follows the lab with a delay, and a node that still refuses connections does not count as lost.
  await driver("remove", "lunawk01");
  return text;
}

async function causesAfter(line: string) {
  const { summary } = await cluster.succeed(line);
  assert.ok(summary?.kind === "cluster");
  return summary.platform?.causes ?? [];
}

async function assertRestored(text: string): Promise<void> {
  assert.equal(await inPod("cat /data/note"), text);
  assert.match(await kubectl("get configmaps"), new RegExp(`later-${text}`));
  assert.deepEqual(await causesAfter("status luna"), []);
  assert.deepEqual((await cluster.succeed("preview luna --only --refresh")).changes, []);
}

/** Creates a PVC and a pod with this name, and writes the name into the volume. Returns the PV, and the file's path on the worker. */
async function volumeInUse(name: string): Promise<{ volume: string; file: string }> {
  const metadata = { name, namespace: "notes" };
  await cluster.create([{ ...claim, metadata }]);
  const shell = await startPod(cluster, {
    metadata,
    container: { volumeMounts: [{ name: "a", mountPath: "/data" }] },
    volumes: [{ name: "a", persistentVolumeClaim: { claimName: name } }],
  });
  await shell(`printf ${name} >/data/note`);
  const volume = await kubectl(`get pvc ${name} --output=jsonpath={.spec.volumeName}`);
  const { spec } = await cluster.get(`pv ${volume}`);
  const file = `${spec.local.path}/note`;
  assert.deepEqual([spec.persistentVolumeReclaimPolicy, await onWorker(file)], ["Delete", name]);
  return { volume, file };
}

describe("a first cluster on real Talos that loses a local volume", () => {
  let bucket: OutsideBucket;

  deployForSuite(cluster, [], async () => {
    const { addons } = parse(clusterText({ id: 102 }, { link: {}, controlPlanes: {}, workers: {} })).config[
      "orrery:cluster"
    ];
    cluster.edit((config) => Object.assign(config, { addons }));
    cluster.editRelease((release) => Object.assign(release, firstRelease));
    await vendorLocalCharts(cluster);
    await cluster.succeed("up luna");
  });
  before(async () => {
    if (!existsSync(keyFile)) {
      writeFileSync(keyFile, await generateIdentity());
      writeFileSync(join(site.folder, "secret.txt"), randomUUID());
    }
    bucket = await startBucket(join(site.folder, "bucket"), site.read("secret.txt"));
  });
  after(() => bucket?.stop());

  it("is healthy after the first `up`, and has no changes", async () => {
    await cluster.assertComplete();
    assert.deepEqual(await causesAfter("status luna"), []);
    assert.deepEqual((await cluster.succeed("preview luna --only --refresh")).changes, []);
  });

  it("deploys an application whose volume has backups", async () => {
    const backup = { ...bucket.settings, publicKey: await identityToRecipient(site.read("key.txt")) };
    site.edit("shared", (config) => Object.assign(config, { backup }));
    cluster.edit((config) => {
      Object.assign(config.addons, { openebs: { settings: { defaultClass: true } }, notes });
      config.backup = { volumes: ["notes/files"] };
    });
    await vendorLocalCharts(cluster);
    const secret = `config set --stack shared --secret orrery:backupSecretKey ${site.read("secret.txt")}`;
    assert.ok((await cluster.dataCenter.pulumi(secret)).ok);
    await command("secrets");
    await cluster.succeed("up luna");
    assert.equal(await inPod("ls /data"), "");
  });

  it("names the PVC once the VM exists again, and restores it with the printed command", async () => {
    const text = await loseWorker();
    const isClaim = ({ object }): boolean => object === "PersistentVolumeClaim notes/files";
    const cause = (await causesAfter("up luna --only --refresh")).find(isClaim);
    assert.equal(cause?.reason, "its only copy was on lunawk01, and the files are gone");
    assert.deepEqual((await causesAfter("status luna")).find(isClaim), cause);
    await command(`${/restore luna .*latest/.exec(cause.next)} --yes`);
    assert.equal(await inPod("cat /data/note"), text);
    assert.equal(
      await kubectl("get replicationsources --output=jsonpath={.items[*].metadata.ownerReferences[0].uid}"),
      await kubectl("get pvc files --output=jsonpath={.metadata.uid}"),
      "the restore schedules the backups of the new PVC",
    );
    // Only a refresh records the new UID in the state.
    const { changes } = await cluster.succeed("up luna --only --refresh");
    assert.deepEqual(
      changes.map(({ urn }) => urn.split("::").at(-1)),
      ["luna-backups-schedule"],
    );
    await assertRestored(text);
  });

  it("creates the VM and restores the volume with `recover`", async () => {
    const text = await loseWorker();
    await command(`recover luna --key ${keyFile} --yes`);
    await assertRestored(text);
  });

  it("erases the files of a deleted PVC under the reclaim policy Delete", async () => {
    const { volume, file } = await volumeInUse("erased");
    await kubectl("delete pod,pvc erased --ignore-not-found");
    await kubectl(`wait pv/${volume} --for=delete`);
    await assert.rejects(onWorker(file), /no such file or directory/);
  });

  it("keeps them if `up` has applied Retain while the volume was in use", async () => {
    const { volume, file } = await volumeInUse("kept");
    cluster.edit((config) => Object.assign(config.addons.openebs.settings, { reclaimPolicy: "Retain" }));
    for (const line of ["preview luna --only", "up luna --only"]) {
      const { warnings } = await cluster.succeed(line);
      assert.match(warnings.join("\n"), /also get the reclaim policy Retain: .*notes\/kept/, line);
    }
    assert.equal((await cluster.get("storageclass openebs-hostpath")).reclaimPolicy, "Retain");
    await kubectl("delete pod,pvc kept --ignore-not-found");
    await kubectl(`wait pv/${volume} --for=jsonpath={.status.phase}=Released`);
    assert.deepEqual(await causesAfter("status luna"), []);
    assert.deepEqual((await cluster.succeed("preview luna --only --refresh")).changes, []);
    const { spec } = await cluster.get(`pv ${volume}`);
    assert.deepEqual([spec.persistentVolumeReclaimPolicy, await onWorker(file)], ["Retain", "kept"]);
  });
});
