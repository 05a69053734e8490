import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { zstdCompressSync } from "node:zlib";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { storeOf, writeStoreFile } from "../../../src/cli/cluster-state/cluster-files.ts";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { backupStatus, backupText } from "../../../src/features/backups/cli/backup-status.ts";
import { drill } from "../../../src/features/backups/cli/commands.ts";
import { findSnapshot, readIdentities } from "../../../src/features/backups/cli/snapshot-source.ts";
import { Backup } from "../../../src/features/backups/operations/backup.ts";
import { countObjects } from "../../../src/features/backups/operations/drill.ts";
import { Restore } from "../../../src/features/backups/operations/restore/restore.ts";
import { LiveCluster } from "../../../src/operations/clients/live-cluster.ts";
import { saveSnapshot, uploadSnapshot } from "../../../src/operations/snapshots/snapshot.ts";
import { encrypt } from "../../../src/operations/snapshots/snapshot-file.ts";
import { Store, type StoreAccess, snapshotName } from "../../../src/operations/snapshots/store.ts";
import { withPrivateFolder } from "../../../src/util/private-folder.ts";
import { requireWithin } from "../../../src/util/wait.ts";
import { testTool } from "../../../tools/test-tools.ts";
import { startS3 } from "../../support/s3.ts";
import { openRig } from "../parts/talos/operations-rig.ts";

describe("backups in SeaweedFS", () => {
  let folder: string;
  let key: string;
  let s3: Awaited<ReturnType<typeof startS3>>;
  let access: StoreAccess;

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "orrery-backups-"));
    key = join(folder, "key.txt");
    s3 = await startS3(join(folder, "s3"), "backups");
    const identity = await generateX25519Identity();
    writeFileSync(key, `\ufeff# created today\r\n${identity}\r\n`);
    const publicKey = await identityToRecipient(identity);
    const credentials = { accessKeyId: "test", secretAccessKey: "test" };
    const place = { endpoint: s3.endpoint, region: "us-east-1", bucket: "backups", prefix: "etcd/luna" };
    access = { ...place, ...credentials, publicKey, maxAgeHours: 3 };
  });
  after(() => {
    s3?.stop();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });

  it("uploads snapshots, reports their age, keeps one whose upload fails, and restores the newest", async () => {
    const rig = await openRig("v1.13.9", [11]);
    try {
      const store = new Store(access);
      const options = { ...rig.options, folder: join(folder, "snapshots"), store };
      assert.equal((await backupStatus(store)).problem, "s3://backups/etcd/luna/ has no etcd snapshot");
      const [node = assert.fail()] = options.cluster.nodes;
      const place = { folder: options.folder, password: async () => "password" };
      const beforeUpgrade = (to: StoreAccess) =>
        new LiveCluster(options.cluster)
          .connect()
          .then((tools) => saveSnapshot(node, "upgrade", tools, { ...place, store: async () => to }));
      assert.match(await beforeUpgrade(access), /upgrade\.db\.enc and s3:\/\/backups\/etcd\/luna\/upgrade-/);
      const location = await new Backup(options).run();
      const keys = await s3.keys("etcd/luna/luna-");
      assert.deepEqual(
        [location],
        keys.map((name) => `s3://backups/${name}`),
      );
      assert.match(await (await s3.call(`/${keys[0]}`)).text(), /^age-encryption.org\/v1\n-> X25519 /);
      assert.match(backupText(await backupStatus(store)), /^\d min old, in s3:\/\/backups\/etcd\/luna\/$/);
      assert.match((await backupStatus(store, Date.now() + 4.5 * 3_600_000)).problem ?? "", /is 4 hours old/);

      const refusing = { ...access, bucket: "_" };
      assert.match(await beforeUpgrade(refusing), /upgrade-2\.db\.enc only: cannot upload/);
      await assert.rejects(new Backup({ ...options, store: new Store(refusing) }).run(), /cannot upload .* instead$/);
      assert.equal(readdirSync(options.folder).length, 3);

      rig.lab.talos.api.machines.wipe(rig.machineOf("node11"), true);
      await rig.lab.world.clock.sleep(60_000);
      await withPrivateFolder(async (scratch) => {
        await assert.rejects(
          findSnapshot("other", folder, options, scratch),
          /neither a file nor in s3:.*the newest: /,
        );
        const snapshot = await findSnapshot(location, folder, options, scratch);
        const restore = (identities: string[]) =>
          new Restore({
            ...options,
            snapshot,
            identities: () => identities,
            wipe: [],
            record: join(folder, "restoring"),
            healthTimeoutSeconds: 3000,
          }).run();
        await assert.rejects(restore([await generateX25519Identity()]), /it was encrypted for another key$/);
        await restore(readIdentities(key));
      });
      assert.deepEqual(rig.events("etcd.restore"), ["etcd.restore node11"]);
    } finally {
      rig.close();
    }
  });

  it("drills the newest backup in a real etcd, and fails for an old, a foreign or a damaged one", async () => {
    const tokenKey = "/registry/secrets/kube-system/bootstrap-token-abcdef";
    const { PATH } = process.env;
    const bin = dirname(testTool("etcd"));
    const options = { cwd: folder, env: { PATH: bin } };
    const urls = ["--listen-client-urls", "--advertise-client-urls"].map((flag) => `${flag}=unix://source:0`);
    const etcd = spawn("etcd", [...urls, "--listen-peer-urls=unix://peers:0"], { ...options, stdio: "ignore" });
    const ctl = (...args: string[]) =>
      void execFileSync("etcdctl", ["--endpoints=unix://source:0", ...args], { ...options, stdio: "pipe" });
    try {
      await requireWithin(120, async () => ctl("put", "/registry/pods/shop/web", "x"));
      ctl("snapshot", "save", "without-namespaces.db");
      for (const name of ["namespaces/shop", "secrets/shop/a", "secrets/shop/b"]) ctl("put", `/registry/${name}`, "x");
      ctl("snapshot", "save", "foreign.db");
      ctl("put", tokenKey, "x");
      ctl("del", "/registry/secrets/shop/b");
      ctl("snapshot", "save", "real.db");
    } finally {
      etcd.kill("SIGKILL");
      await once(etcd, "close");
    }
    await assert.rejects(countObjects(join(folder, "without-namespaces.db"), bin), /contains no namespace/);
    await assert.rejects(countObjects(join(folder, "real.db"), folder), /etcd is not on the PATH/);

    const store = new Store({ ...access, prefix: "etcd/sol" });
    const upload = (name: string) => uploadSnapshot(join(folder, name), "sol", store);
    const hoursAgo = (hours: number) => new Date(Date.now() - hours * 3_600_000).toISOString().replace(/\.\d+/, "");
    /** Uploads a compressed snapshot with a name of the scheduled job. */
    const scheduled = async (hours: number) => {
      const [compressed, name] = [join(folder, "real.db.zst"), `sol-${hoursAgo(hours)}.snap.zst.age`];
      writeFileSync(compressed, zstdCompressSync(readFileSync(join(folder, "real.db"))));
      await encrypt(compressed, `${compressed}.age`, access.publicKey);
      await store.upload(name, `${compressed}.age`);
      return name;
    };
    const cluster = { name: "sol", talos: "v1.13.9", nodes: [], talosconfig: async () => "" };
    const identity = async () => ({ tokenKey, password: "unused" });
    const run = (from = "latest") => drill({ cluster, folder, store, identity, log() {} }, { from, key }, folder);
    process.env.PATH = bin;
    try {
      const old = await scheduled(5.5);
      await assert.rejects(run(), /^Error: the newest etcd snapshot is 5 hours old; check the jobs/);
      assert.equal((await run(old)).objects, 4);
      await upload("real.db");
      await assert.rejects(run(), /^Error: the scheduled job has saved no etcd snapshot for 5 hours; /);
      await scheduled(1);
      const { objects, kinds } = await run();
      assert.deepEqual({ objects, kinds }, { objects: 4, kinds: { namespaces: 1, pods: 1, secrets: 2 } });
      await upload("foreign.db");
      await assert.rejects(run(), /is not a snapshot of cluster sol: it is from a cluster with other secrets$/);
      const body = readFileSync(join(folder, "real.db.age")).subarray(0, -100);
      const cut = snapshotName("sol");
      await s3.call(`/etcd/sol/${cut}`, { method: "PUT", body });
      await assert.rejects(run(), { message: `cannot decrypt snapshot ${cut}: it is damaged` });
    } finally {
      process.env.PATH = PATH;
    }
  });

  it("uses no store outside this machine in the lab", () => {
    for (const lab of [true, false]) {
      const folders = foldersOf(folder, lab);
      writeStoreFile(folders, "luna", { ...access, endpoint: "https://s3.example.net" });
      assert.equal(storeOf(folders, "luna") === undefined, lab);
      writeStoreFile(folders, "luna", undefined);
      assert.equal(storeOf(folders, "luna"), undefined);
    }
  });
});
