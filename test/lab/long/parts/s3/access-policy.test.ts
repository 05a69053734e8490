import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { rcloneVariables } from "../../../../../src/features/backups/operations/rclone.ts";
import { Bucket, type BucketAccess } from "../../../../../src/operations/snapshots/bucket.ts";
import { projectFolder } from "../../../../../src/setup/places.js";
import { run } from "../../../../../src/util/run-tool.ts";
import { requireWithin } from "../../../../../src/util/wait.ts";
import { testTool } from "../../../../../tools/test-tools.ts";
import { startWeed } from "../../../../support/s3.ts";
import { addBucket } from "../../../support/recovery-site.ts";
import { TestSite } from "../../../support/site.ts";

describe("the policy of a cluster's access key, in SeaweedFS", function () {
  this.timeout(240_000);
  const site = new TestSite();
  const own = ["etcd/luna/a", "etcd/luna/downstream/media/a", "data/luna/volume/a", "postgres/luna/a"];
  const others = ["recovery/orrery/a", "etcd/sol/a", "data/sol/database/a", "data/luna2/a", "postgres/sol/a"];
  let weed: Awaited<ReturnType<typeof startWeed>>;
  const accessOf = (name: string): BucketAccess => ({
    ...{ endpoint: weed.endpoint, region: "us-east-1", bucket: "backups" },
    ...{ accessKeyId: name, secretAccessKey: name },
  });
  const rclone = (...args: string[]): void => {
    const keys = { AWS_ACCESS_KEY_ID: "luna", AWS_SECRET_ACCESS_KEY: "luna" };
    const env = { ...rcloneVariables(accessOf("luna"), ""), ...keys, RCLONE_RETRIES: "1" };
    execFileSync(testTool("rclone"), args, { env, stdio: "pipe" });
  };

  before(async () => {
    await addBucket(site);
    const args = [join(projectFolder, "src/cli/main.ts"), "backup", "luna", "--policy", "--folder", site.folder];
    const { stdout: content } = await run(process.execPath, args, { timeoutSeconds: 120 });
    const folder = join(site.folder, "s3");
    weed = await startWeed(folder, ["-s3", "-master.volumeSizeLimitMB=64", "-volume.max=30"]);
    writeFileSync(join(folder, "luna.json"), content);
    const user = (name: string): string => `s3.configure -apply -user=${name} -access_key=${name} -secret_key=${name}`;
    const input = [
      "s3.bucket.create -name=backups",
      "s3.policy -put -name=luna -file=luna.json",
      `${user("site")} -actions=Admin`,
      `${user("luna")} -policies=luna`,
    ].join("\n");
    execFileSync("weed", ["shell", `-master=${weed.env.BUCKETS_MASTER}`], {
      cwd: folder,
      env: weed.env,
      input,
      stdio: "pipe",
    });
    await requireWithin(30, () =>
      new Bucket(accessOf("luna")).list("").then(
        () => [],
        (error) => [String(error)],
      ),
    );
  });
  after(async () => {
    await weed?.stop();
    site.remove();
  });

  it("allows all that Orrery and rclone do in the cluster's folders", async () => {
    const bucket = new Bucket(accessOf("luna"));
    for (const key of own) {
      assert.equal(await bucket.read(key), undefined);
      await bucket.write(key, "own");
      await bucket.copy(key, `${key}-copy`);
      await bucket.delete(key);
      assert.equal(String(await bucket.read(`${key}-copy`)), "own");
      assert.equal((await bucket.list(key)).length, 1);
    }
    const large = join(site.folder, "large");
    writeFileSync(large, Buffer.alloc(6 * 2 ** 20));
    rclone("copyto", large, ":s3:backups/etcd/luna/large", "--s3-upload-cutoff=5M");
    rclone("delete", ":s3:backups/etcd/luna");
    assert.deepEqual(await bucket.list("etcd/luna/"), []);
  });

  // This version does not check the source of a copy: github.com/seaweedfs/seaweedfs/issues/9546.
  it("refuses to read, write and delete in other folders", async () => {
    const [ofSite, bucket] = [new Bucket(accessOf("site")), new Bucket(accessOf("luna"))];
    for (const key of others) {
      await ofSite.write(key, "other");
      await assert.rejects(bucket.read(key), /AccessDenied/);
      await assert.rejects(bucket.write(key, "forged"), /AccessDenied/);
      await assert.rejects(bucket.delete(key), /AccessDenied/);
      assert.equal(String(await ofSite.read(key)), "other");
    }
  });
});
