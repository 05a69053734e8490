/** Follows docs/recovery.md. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { pause } from "../../../src/util/wait.ts";
import { testTool } from "../../../tools/test-tools.ts";
import { stopVms } from "../../lab/support/outside-pulumi.ts";
import { deployForSuite, realCluster, smallCluster } from "./support/suite.ts";

const cluster = await realCluster(smallCluster);
const itWithReboot = cluster.driver.canReboot ? it : it.skip;
const up = "up luna --only --refresh";

const orrery = (line: string) => cluster.dataCenter.command(line);
const lose = (...names: string[]) => stopVms(cluster.dataCenter.env, names, "delete");

async function runOnWorker(name: string): Promise<void> {
  const containers = [{ name, image: "registry.k8s.io/pause:3.10" }];
  await cluster.create([
    { apiVersion: "v1", kind: "Pod", metadata: { name }, spec: { nodeName: "lunawk01", containers } },
  ]);
  await cluster.kubectl("wait", "--for=condition=Ready", `pod/${name}`);
}

describe("backup and restore on real Talos", () => {
  deployForSuite(cluster);
  let snapshot: string;

  it("saves a snapshot that a drill can read, and refuses to restore it while etcd works", async () => {
    await cluster.createSecret("first");
    ({ snapshot } = await orrery("backup luna"));
    cluster.dataCenter.env.PATH += `:${dirname(testTool("etcd"))}`;
    const [{ kinds }] = (await orrery(`drill luna --from ${snapshot}`)).clusters;
    const count = async (kind: string) =>
      JSON.parse(await cluster.kubectl("get", kind, "-A", "-o", "json")).items.length;
    assert.deepEqual([kinds.namespaces, kinds.secrets], [await count("namespaces"), await count("secrets")]);
    assert.match((await orrery(`restore luna --from ${snapshot}`)).error, /etcd has a quorum on lunacp01/);
  });

  itWithReboot(
    "restores a lost control plane; the worker then runs new pods, and none from after the snapshot",
    async () => {
      // The restored etcd must not reach the worker's revision during the test.
      const names = Array.from({ length: 2000 }, (_, index) => `later-${index}`);
      await cluster.create(names.map((name) => ({ apiVersion: "v1", kind: "ConfigMap", metadata: { name } })));
      await cluster.createSecret("later");
      await runOnWorker("later");
      await lose("lunacp01");
      assert.match(await cluster.fail(up), /has lost its data/);
      assert.deepEqual(await orrery(`restore luna --from ${snapshot}`), { ok: true, cluster: "luna", snapshot });
      await cluster.succeed(up);
      await cluster.assertComplete();
      assert.deepEqual(await cluster.secrets(), ["first"]);
      await runOnWorker("after");
      const containers = await cluster.talosctl("lunawk01", "containers", "--kubernetes");
      assert.doesNotMatch(containers, /default\/later.*CONTAINER_RUNNING/);
    },
  );

  it("restores a cluster that has lost all its VMs", async () => {
    await lose("lunacp01", "lunawk01");
    assert.match(await cluster.fail(up), /has lost its data/);
    assert.equal((await orrery(`restore luna --from ${snapshot}`)).error, undefined);
    await cluster.succeed(up);
    await runOnWorker("again");
    assert.deepEqual(await cluster.secrets(), ["first"]);
  });

  it("starts an empty cluster without a snapshot", async () => {
    await lose("lunacp01", "lunawk01");
    assert.match(await cluster.fail(up), /has lost its data/);
    assert.equal((await orrery("restore luna --from none")).error, undefined);
    await cluster.succeed(up);
    await cluster.assertComplete();
    assert.deepEqual(await cluster.secrets(), []);
  });

  itWithReboot("restores three control planes from the data of the last one", async () => {
    cluster.edit((config) => Object.assign(config, { controlPlanes: { count: 3 } }));
    await cluster.succeed(up);
    await cluster.assertComplete();
    await cluster.createSecret("newest");
    // etcd writes its database file after it has answered.
    await pause(5);
    await lose("lunacp01", "lunacp03");
    ({ snapshot } = await orrery("backup luna"));
    assert.match(await cluster.fail(up), /has lost its data/);
    assert.match((await orrery(`restore luna --from ${snapshot}`)).error, /add --wipe lunacp02$/);
    assert.equal((await orrery(`restore luna --from ${snapshot} --wipe lunacp02`)).error, undefined);
    await cluster.assertComplete();
    await cluster.succeed(up);
    assert.deepEqual(await cluster.secrets(), ["newest"]);
  });
});
