/**
 * Runs the server's command of the add-on seaweedfs, and the jobs that create a bucket and a key for each cluster.
 * Stand-in: conda-forge has SeaweedFS 4.18, which is older than the version that new sites get.
 * @needs weed
 */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { AwsClient } from "aws4fetch";
import { serverCommand } from "../../../src/catalogue/seaweedfs/server.ts";
import { newestDefaults } from "../../../src/config/defaults.ts";
import { bucketKeys, bucketObjects } from "../../../src/features/downstream/resources/services/bucket.ts";
import { startWeed } from "../../support/s3.ts";
import { containerOf, eventually, Servers } from "./servers.ts";

describe("buckets of downstream clusters, with a real SeaweedFS", () => {
  const facts = { release: { defaults: newestDefaults } };
  const keysOf = (cluster: string): Record<string, string> => bucketKeys(cluster, "s3.example.net");
  const [media, games] = ["media", "games"].map((cluster) => `/${keysOf(cluster).BUCKET_NAME}`) as [string, string];
  // Large enough for several chunks.
  const film = randomBytes(10_000_000).toString("hex");
  let servers: Servers;
  let weed: Awaited<ReturnType<typeof startWeed>>;
  beforeEach(() => {
    servers = new Servers();
  });
  afterEach(async () => {
    await weed?.stop();
    await servers.stop();
  });

  function call(user: string, path: string, init?: RequestInit): Promise<Response> {
    const accessKeyId = user === "admin" ? user : String(keysOf(user).AWS_ACCESS_KEY_ID);
    const client = new AwsClient({ accessKeyId, secretAccessKey: `key-of-${user}`, service: "s3", retries: 0 });
    return client.fetch(weed.endpoint + path, init);
  }

  async function status(...request: Parameters<typeof call>): Promise<number> {
    const response = await call(...request);
    await response.arrayBuffer();
    return response.status;
  }

  const copy = (user: string, target: string): Promise<number> =>
    status(user, target, { method: "PUT", headers: { "x-amz-copy-source": `${media}/film` } });

  async function start(): Promise<void> {
    const admin = { AWS_ACCESS_KEY_ID: "admin", AWS_SECRET_ACCESS_KEY: "key-of-admin" };
    const flags = serverCommand({ storageGiB: 1 }, "4.18").slice(2);
    weed = await startWeed(servers.folder, flags, admin);
    await eventually(async () => assert.equal(await status("admin", "/"), 200));
  }

  function runJobs(): void {
    for (const cluster of ["media", "games", "media"]) {
      const { command } = containerOf(bucketObjects(cluster, "source", facts).at(-1) ?? assert.fail());
      assert.doesNotMatch(servers.run(command, { ...weed.env, SECRET_KEY: `key-of-${cluster}` }), /key-of/);
    }
  }

  async function fill(): Promise<void> {
    await start();
    runJobs();
    await eventually(async () =>
      assert.equal(await status("media", `${media}/film`, { method: "PUT", body: film }), 200),
    );
  }

  async function assertAccess(): Promise<void> {
    await eventually(async () => assert.ok((await (await call("media", `${media}/film`)).text()) === film));
    // After a start, it serves reads before its volumes accept writes again.
    await eventually(async () => assert.equal(await copy("media", `${media}/copy`), 200));
    assert.deepEqual(
      [
        await status("admin", `${media}/film`),
        await status("games", games),
        await status("media", `${media}/copy`, { method: "DELETE" }),
        await status("games", `${media}/film`),
        await status("media", `${games}/film`, { method: "PUT" }),
        (await fetch(`${weed.endpoint}${media}/film`)).status,
        await status("admin", media, { method: "DELETE" }),
      ],
      [200, 200, 204, 403, 403, 403, 409],
    );
  }

  it("can be used by their own cluster and by no other, also after a restart and further jobs", async () => {
    await fill();
    await assertAccess();
    await weed.stop("SIGTERM");
    await start();
    await assertAccess();
    runJobs();
    await assertAccess();
    // Up to 4.23, a key can copy from any bucket: github.com/seaweedfs/seaweedfs/issues/9546.
    await eventually(async () => assert.equal(await copy("games", `${games}/film`), 200));
  });
});
