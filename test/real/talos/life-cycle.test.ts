/**
 * A small cluster from its first `up` to `destroy`, with plain `pulumi` wherever Pulumi does the job.
 *
 * `ORRERY_TALOS_PREVIOUS` is the path of an installed checkout of an earlier release, which then creates the cluster.
 * @needs ip openssl
 */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { killEngines } from "../../../src/lab/world/kill-engines.ts";
import { credentialsIn } from "../../../src/operations/certificates/certificates.ts";
import { pause } from "../../../src/util/wait.ts";
import { addProgram } from "../../support/add-program.ts";
import { type OutsideBucket, startBucketOf } from "./support/bucket.ts";
import { deployForSuite, realCluster, smallCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await realCluster(smallCluster);
const itWithReboot = cluster.driver.canReboot ? it : it.skip;
const { ORRERY_TALOS_PREVIOUS: previous } = process.env;
const [oldKubernetes, newKubernetes] = cluster.driver.kubernetes;
const names = ["lunacp01", "lunawk01"];
const up = "up --yes --stack luna";

const succeed = (line: string) => cluster.pulumi(line);

async function orrery(line: string): Promise<void> {
  const result = await cluster.dataCenter.command(line);
  assert.ok(result.ok, `orrery ${line} has failed: ${JSON.stringify(result)}`);
}

/** Deploys a change of the cluster, which must not reboot the first two nodes. */
async function deployWithoutReboot(settings: object): Promise<void> {
  const boots = () => Promise.all(names.map((name) => cluster.bootOf(name)));
  const before = await boots();
  cluster.edit((config) => Object.assign(config, settings));
  await succeed(up);
  await cluster.assertComplete();
  assert.deepEqual(await boots(), before);
}

/** Returns the certificate authorities of Talos and Kubernetes in the stack's outputs. */
async function authorities(): Promise<string[]> {
  await cluster.saveCredentials();
  return ["talosconfig", "kubeconfig"].map((name) => credentialsIn(cluster.site.read(name)).ca);
}

async function publish(change: Parameters<typeof cluster.editRelease>[0]): Promise<void> {
  cluster.editRelease(change);
  await succeed("up --yes --skip-preview --stack shared");
}

async function assertExcludeIsRefused(): Promise<void> {
  const before = await cluster.boots();
  const { ok, output } = await cluster.dataCenter.pulumi(`${up} --exclude **::lunawk01`);
  assert.ok(!ok, "a partial upgrade has succeeded");
  assert.match(output, /leaves out lunawk01; .*rollout\.canaries/);
  assert.deepEqual(await cluster.boots(), before);
}

/** Kills the engine when the upgrade has reached the worker. */
async function killUpgrade(): Promise<void> {
  let hasEnded = false;
  const upgrade = cluster.dataCenter.pulumi(up).finally(() => {
    hasEnded = true;
  });
  // Kubernetes does not answer while the control plane node reboots.
  while (!(await cluster.nodes().catch(() => undefined))?.lunawk01?.spec.unschedulable) {
    assert.ok(!hasEnded, "the upgrade has ended before the drain of the worker");
    await pause(1);
  }
  assert.ok(killEngines());
  assert.ok(!(await upgrade).ok);
}

/** Asserts that both kubelets have reported since their boot. In a restored etcd, lost nodes are still ready. */
async function assertRejoined(): Promise<void> {
  const reported = Object.values(await cluster.nodes()).map(({ status }) => status.nodeInfo.bootID);
  const boots = (await cluster.boots()).map((id) => id.trim());
  assert.deepEqual(reported, boots);
}

async function assertNoChanges(): Promise<void> {
  const { result, changes } = await cluster.succeed("preview luna --only --refresh");
  assert.deepEqual({ result, changes }, { result: "unchanged", changes: [] });
}

describe("the life cycle of a cluster on real Talos", () => {
  let bucket: OutsideBucket | undefined;
  after(() => bucket?.stop());
  deployForSuite(cluster, [], async () => {
    addProgram(cluster.site.folder, previous ? resolve(previous) : undefined);
    for (const stack of ["shared", "luna"]) {
      await succeed(`stack init ${stack}`);
      await succeed(`up --yes --stack ${stack}`);
    }
  });

  if (previous)
    it("is updated from the earlier release without a reboot", async () => {
      await cluster.assertComplete();
      const before = await cluster.boots();
      addProgram(cluster.site.folder);
      await succeed("up --yes --stack shared");
      await succeed(up);
      assert.deepEqual(await cluster.boots(), before);
    });

  it("has both nodes after the first up, and no further changes", async () => {
    await cluster.assertComplete();
    await cluster.assertKubernetes(oldKubernetes);
    await assertNoChanges();
    await cluster.createSecret("before");
  });

  it("adds a control plane node and a worker", async () => {
    await deployWithoutReboot({ controlPlanes: { count: 2, allowEvenCount: true }, workers: { wk: { count: 2 } } });
    assert.deepEqual(await cluster.vms(), ["lunacp01", "lunacp02", "lunawk01", "lunawk02"]);
  });

  it("changes the labels and the kubelet of one node", async () => {
    const patches = [{ machine: { kubelet: { extraConfig: { maxPods: 200 } } } }];
    await deployWithoutReboot({ overrides: { lunawk02: { labels: { tier: "big" }, patches } } });
    await within(120, async () => {
      const nodes = await cluster.nodes();
      const observe = (name: string) => [nodes[name].metadata.labels.tier, nodes[name].status.capacity.pods];
      assert.deepEqual(observe("lunawk02"), ["big", "200"]);
      assert.deepEqual(observe("lunawk01"), [undefined, "110"]);
    });
  });

  it("removes the added nodes from etcd, Kubernetes and Proxmox VE", async () => {
    await deployWithoutReboot({ ...smallCluster, overrides: undefined });
    assert.deepEqual(await cluster.vms(), names);
    await succeed("preview --expect-no-changes --stack luna");
  });

  itWithReboot(
    "refuses to exclude a node from an upgrade of Talos, and resumes the whole one after a kill",
    async () => {
      const before = await cluster.boots();
      await publish((release) => release.extensions.push({ name: "siderolabs/iscsi-tools" }));
      await assertExcludeIsRefused();
      await killUpgrade();
      const upgraded = await cluster.bootOf("lunacp01");
      await succeed("cancel --yes --stack luna");
      assert.match(await succeed(up), /luna-upgrade updated/);
      assert.equal(await cluster.bootOf("lunacp01"), upgraded, "the control plane node has rebooted twice");
      const [schematic = "?"] = (await cluster.configurationOf("lunacp01")).match(/(?<=installer\/)\w{64}/) ?? [];
      assert.deepEqual(await cluster.nodesWith(schematic, "get", "extensions"), names);
      assert.deepEqual(
        (await cluster.boots()).filter((id) => before.includes(id)),
        [],
      );
      await cluster.assertComplete();
    },
  );

  it("upgrades Kubernetes without a reboot, keeps its data, and has no further changes", async () => {
    const before = await cluster.boots();
    await publish((release) => Object.assign(release, { kubernetes: newKubernetes }));
    const diff = await succeed("preview --diff --stack luna");
    assert.match(diff, new RegExp(`kubernetes *: "${oldKubernetes}" => "${newKubernetes}"`));
    await assertExcludeIsRefused();
    assert.match(await succeed(up), /luna-upgrade updated/);
    await cluster.assertComplete();
    await cluster.assertKubernetes(newKubernetes);
    assert.deepEqual(await cluster.boots(), before);
    assert.deepEqual(await cluster.secrets(), ["before"]);
    await succeed("preview --expect-no-changes --stack luna");
    await assertNoChanges();
  });

  itWithReboot("rotates both authorities, and Pulumi then has no changes", async () => {
    const before = await authorities();
    await orrery("rotate luna --talos --kubernetes --yes");
    for (const authority of await authorities()) assert.ok(!before.includes(authority));
    await cluster.assertComplete();
    assert.deepEqual(await cluster.secrets(), ["before"]);
    await succeed("preview --expect-no-changes --stack luna");
  });

  it("sets up backups, and takes one", async () => {
    bucket = await startBucketOf(cluster.site);
    await succeed(`config set --secret orrery:backupSecretKey ${cluster.site.read("secret.txt")} --stack shared`);
    await succeed("up --yes --skip-preview --stack shared");
    await succeed(up);
    // No add-on is installed, so only this command takes snapshots.
    const { error } = await cluster.dataCenter.command("backup luna");
    assert.match(error, /CronJob \S+ does not exist; this snapshot is saved as s3:/);
  });

  it("recovers with the same keys and data after the loss of the hosts and the state", async () => {
    bucket ??= await startBucketOf(cluster.site);
    const { folder } = cluster.site;
    const before = await authorities();
    for (const name of ["state", ".orrery"]) rmSync(join(folder, name), { recursive: true, force: true });
    await cluster.loseHosts();
    assert.deepEqual(await cluster.vms(), []);
    cluster.dataCenter.env.ORRERY_BACKUP_SECRET_KEY = cluster.site.read("secret.txt");
    await orrery(`recover luna --etcd latest --key ${join(folder, "key.txt")} --yes`);
    assert.deepEqual(await authorities(), before);
    await assertRejoined();
    await cluster.assertComplete();
    await cluster.assertKubernetes(cluster.facts.release.kubernetes);
    assert.deepEqual(await cluster.secrets(), ["before"]);
    await succeed("preview --expect-no-changes --stack luna");
  });

  it("has no VMs and no running nodes after destroy", async () => {
    assert.deepEqual(await cluster.vms(), names);
    await cluster.succeed("destroy --yes");
    assert.deepEqual(await cluster.vms(), []);
    for (const name of names) await within(60, () => assert.rejects(cluster.bootOf(name)));
  });
});
