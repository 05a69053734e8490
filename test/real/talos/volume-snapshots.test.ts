/**
 * Backs up a volume through a VolumeSnapshot and restores it, with snapshot-controller and VolSync as pods on one node.
 * Stand-ins: Helm installs the planned releases, instead of the Kubernetes provider. The test calls the method for volumes,
 * as `up`, `backup` and `restore` do. The storage is Kubernetes' driver for tests.
 * @needs helm ip
 * @driver docker
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { BackupItem, DataContext } from "../../../operations/backup/data/types.ts";
import { volumeMethod } from "../../../operations/backup/data/volume.ts";
import { kubectlFor } from "../../../operations/clients/kubectl.ts";
import { type OutsideBucket, startBucket } from "./support/bucket.ts";
import { installReleases, plainSettings, withoutCilium } from "./support/helm-releases.ts";
import { hostPathDriver, hostPathObjects } from "./support/host-path-driver.ts";
import { localCniPatch } from "./support/local-cni.ts";
import { startPod } from "./support/pods.ts";
import { deployForSuite, realCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await realCluster({ ...plainSettings, workers: {} }, "v1.13.9");
const item: BackupItem = { kind: "volume", namespace: `shop-${randomUUID().slice(0, 8)}`, name: "files" };
const { namespace, name } = item;

/** Starts the application, and returns its shell. */
function startApplication(): Promise<(line: string) => Promise<string>> {
  return startPod(cluster, {
    metadata: { name: "shop", namespace },
    container: { volumeMounts: [{ name, mountPath: "/data" }] },
    volumes: [{ name, persistentVolumeClaim: { claimName: name } }],
  });
}

describe("backups through VolumeSnapshots on real Talos", () => {
  let bucket: OutsideBucket;
  let context: DataContext;
  let shell: (line: string) => Promise<string>;

  deployForSuite(cluster, [], () => {
    cluster.edit(({ machine }) => machine.patches.splice(-1, 1, localCniPatch(true)));
    return cluster.succeed("up luna");
  });
  before(async () => {
    const classes = [{ name: "host-path", driver: hostPathDriver }];
    const addons = { ...withoutCilium, "snapshot-controller": { settings: { classes } }, volsync: true };
    cluster.edit((config) => Object.assign(config, { addons }));
    await installReleases(cluster);
    await cluster.create(hostPathObjects, "apply");
    const secretAccessKey = randomUUID();
    bucket = await startBucket(join(cluster.site.folder, namespace), secretAccessKey);
    const store = { region: "us-east-1", prefix: "etcd/luna", publicKey: "", maxAgeHours: 24 };
    context = {
      ...{ cluster: "luna", kubectl: kubectlFor(join(cluster.site.folder, "kubeconfig")), progress: console.log },
      ...{ access: { ...bucket.settings, ...store, secretAccessKey }, password: randomUUID() },
      ...{ schedule: "0 0 1 1 *", keepDays: 7, keepAtLeast: 3 },
    };
  });
  after(() => bucket?.stop());

  it("backs up a volume that only one pod can mount, and leaves no snapshot behind", async () => {
    // No mover could read this volume itself.
    const spec = { accessModes: ["ReadWriteOncePod"], resources: { requests: { storage: "1Gi" } } };
    await cluster.kubectl("create", "namespace", namespace);
    await cluster.create([{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name, namespace }, spec }]);
    shell = await startApplication();
    await shell("echo first >/data/order");
    assert.ok(await volumeMethod.protect(item, context));
    await within(300, async () => assert.equal((await volumeMethod.list(item, context)).length, 1));
    await shell("echo second >/data/order");
    await volumeMethod.backUp(item, context);
    assert.equal((await volumeMethod.list(item, context)).length, 2);
    const events = await cluster.kubectl("get", "events", `--namespace=${namespace}`);
    assert.match(events, /SnapshotReady/);
    await within(120, async () => assert.deepEqual((await cluster.get("volumesnapshotcontents")).items, []));
  });

  it("restores the files of the first backup", async () => {
    await shell("echo third >/data/order; touch /data/later");
    await cluster.kubectl("delete", "pod", "shop", `--namespace=${namespace}`);
    const [first = assert.fail()] = await volumeMethod.list(item, context);
    await volumeMethod.rollBack(item, first, { ...context, isLost: async () => false });
    shell = await startApplication();
    assert.equal(await shell("ls /data; cat /data/order; stat -c %u /data/order"), "order\nfirst\n1234\n");
  });

  it("restores a lost volume from the last backup", async () => {
    await cluster.kubectl("delete", "namespace", namespace);
    assert.ok(await volumeMethod.holdIfLost(item, context));
    assert.ok(await volumeMethod.recover(item, context));
    shell = await startApplication();
    assert.equal(await shell("cat /data/order"), "second\n");
  });
});
