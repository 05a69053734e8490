/**
 * The policies of `backup --policy` in a real SeaweedFS, with Restic and the Secret that VolSync would give it.
 * @needs weed restic
 */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { realProbes } from "../../../src/cli/doctor/probes.ts";
import { compareVersions } from "../../../src/config/compatibility.ts";
import { loadObjects, saveObjects } from "../../../src/features/backups/operations/data/folders.ts";
import { methodOf } from "../../../src/features/backups/operations/data/methods.ts";
import { dataOwner, dataPassword } from "../../../src/features/backups/operations/data/record.ts";
import type { BackupItem, DataContext } from "../../../src/features/backups/operations/data/types.ts";
import { repositorySecret, snapshotsIn } from "../../../src/features/backups/operations/data/volsync/repository.ts";
import { Bucket, type BucketAccess } from "../../../src/operations/snapshots/bucket.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { startWeed } from "../../support/s3.ts";
import { folder as example } from "./example.ts";
import { eventually, Servers } from "./servers.ts";

describe("access keys of downstream clusters, with a real SeaweedFS and Restic", () => {
  // One name is the beginning of the other.
  const clusters = ["media", "media-2"];
  const item: BackupItem = { kind: "volume", namespace: "plex", name: "plex" };
  const live = { metadata: { uid: "0123abcd", creationTimestamp: "2026-01-01T00:00:00Z" } };
  const ofSite = [
    ...["recovery/site/a", "etcd/sol/a", "etcd/sol/downstream/media/a", "data/sol/database/a", "postgres/sol/a"],
    ...["data/sol/downstream/media2", "data/sol2/downstream/media/a", "data/media/volume/a"],
  ];
  // Large enough for a multipart upload by Restic's S3 client.
  const film = randomBytes(20_000_000);
  const folders: Record<string, string> = {};
  let servers: Servers;
  let weed: Awaited<ReturnType<typeof startWeed>>;

  const accessOf = (key: string): BucketAccess => ({
    ...{ endpoint: weed.endpoint, region: "us-east-1", bucket: "backups" },
    ...{ accessKeyId: key, secretAccessKey: `secret-of-${key}` },
  });
  const contextOf = (cluster: string, key: string): DataContext =>
    ({
      cluster: dataOwner("sol", cluster),
      access: accessOf(key),
      password: dataPassword("x", cluster),
    }) as DataContext;

  /** Runs Restic in the repository of a cluster, with that cluster's password. */
  function restic(cluster: string, key: string, ...args: string[]): string {
    const { stringData } = repositorySecret(item, folders[cluster] ?? assert.fail(), contextOf(cluster, key));
    return servers.run(["restic", "--no-cache", ...args], stringData as Record<string, string>);
  }

  function policyOf(site: string, cluster: string): string {
    const main = join(projectFolder, "src/cli/main.ts");
    const policy = servers.run([process.execPath, main, "backup", cluster, "--policy", "--folder", site]);
    return servers.file(`${cluster}.json`, policy);
  }

  before(async () => {
    servers = new Servers();
    const site = join(servers.folder, "site");
    cpSync(example, site, { recursive: true, filter: (path) => !path.endsWith(".orrery") });
    const file = join(site, "Pulumi.sol.yaml");
    writeFileSync(file, readFileSync(file, "utf8").replace(/^( +)dev:$/m, "$1media-2:"));
    const flags = ["-s3", "-master.volumeSizeLimitMB=64", "-volume.max=30"];
    weed = await startWeed(join(servers.folder, "s3"), flags, {}, process.env.PATH);
    const user = (key: string): string =>
      `s3.configure -apply -user=${key} -access_key=${key} -secret_key=secret-of-${key}`;
    const commands = [
      "s3.bucket.create -name=backups",
      `${user("site")} -actions=Admin`,
      ...[...clusters, "sol"].flatMap((name) => [
        `s3.policy -put -name=${name} -file=${policyOf(site, name)}`,
        `${user(name)} -policies=${name}`,
      ]),
    ];
    servers.run(["weed", "shell", `-master=${weed.env.BUCKETS_MASTER}`], weed.env, commands.join("\n"));
    await eventually(() => new Bucket(accessOf("sol")).list(""));
    for (const key of ofSite) await eventually(() => new Bucket(accessOf("site")).write(key, "of the site"));
  });
  after(async () => {
    await weed?.stop();
    await servers.stop();
  });

  for (const cluster of clusters) {
    it(`save, expire and restore the data of ${cluster}`, async () => {
      const [context, volume] = [contextOf(cluster, cluster), join(servers.folder, cluster)];
      const folder = await saveObjects(item, live, [], context);
      folders[cluster] = folder;
      mkdirSync(volume);
      restic(cluster, cluster, "init");
      for (const content of ["first", film]) {
        writeFileSync(join(volume, "film"), content);
        restic(cluster, cluster, "backup", volume);
      }
      restic(cluster, cluster, "forget", "--keep-last=1", "--prune");
      restic(cluster, cluster, "restore", `latest:${volume}`, `--target=${volume}-restored`);
      assert.ok(readFileSync(`${volume}-restored/film`).equals(film));
      assert.equal((await snapshotsIn(item, folder, context)).length, 1);
      assert.deepEqual(await loadObjects(folder, context), []);
    });
  }

  // Some versions only allow lists in the folders of the policy: github.com/seaweedfs/seaweedfs/issues/9788.
  it("find the backups of each kind of data", async () => {
    for (const kind of ["volume", "database", "secret", "openbao"] as const) {
      const other = { kind, namespace: "shop", name: "shop" };
      await saveObjects(other, live, [], contextOf("media", "site"));
      await methodOf(other).list(other, contextOf("media", "media"));
    }
  });

  it("cannot read, replace or delete any other object", async () => {
    const site = new Bucket(accessOf("site"));
    const all = await site.list("");
    for (const cluster of clusters) {
      const [own, bucket] = [`data/sol/downstream/${cluster}/`, new Bucket(accessOf(cluster))];
      const others = all.filter(({ key }) => !key.startsWith(own));
      assert.ok(others.length > ofSite.length);
      for (const { key } of others) {
        await assert.rejects(bucket.read(key), /AccessDenied/, key);
        await assert.rejects(bucket.write(key, "replaced"), /AccessDenied/, key);
        await assert.rejects(bucket.delete(key), /AccessDenied/, key);
      }
    }
    assert.throws(() => restic("media-2", "media", "snapshots"), /Access Denied/);
    assert.deepEqual(await site.list(""), all);
  });

  it("cannot copy another object, except in the versions that the manual names", async () => {
    const version = / (\d+\.\d+) /.exec(servers.run(["weed", "version"]))?.[1] ?? assert.fail();
    const copy = new Bucket(accessOf("media")).copy("data/sol/database/a", "data/sol/downstream/media/copy");
    // github.com/seaweedfs/seaweedfs/issues/9546
    await (compareVersions(version, "4.23") > 0 ? assert.rejects(copy, /AccessDenied/) : copy);
  });

  it("leave the data open to the keys of the management cluster and of the site", () => {
    for (const key of ["sol", "site"]) assert.match(restic("media", key, "check"), /no errors were found/);
  });

  it("pass the probe of doctor, which a wider key fails", async () => {
    const probe = (key: string) => realProbes.readableObject(accessOf(key), ["recovery", "etcd/sol"]);
    assert.deepEqual(await Promise.all(["media", "sol", "site"].map(probe)), [
      undefined,
      "etcd/sol/a",
      "recovery/site/a",
    ]);
  });
});
