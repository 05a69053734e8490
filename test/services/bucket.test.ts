/**
 * `npm run test:services` installs SeaweedFS.
 * Not covered: its pod and its gateway.
 * @needs micromamba
 */
import assert from "node:assert/strict";
import { serverCommand } from "../../catalogue/addons/seaweedfs/server.ts";
import { bucketKeys, bucketObjects } from "../../components/downstream-clusters/services/bucket.ts";
import { startWeed } from "../support/s3.ts";
import { containerOf, eventually, Servers } from "./servers.ts";

describe("buckets of downstream clusters, with a real SeaweedFS", () => {
  const servers = new Servers();
  let stopWeed = async () => {};
  after(() => stopWeed().then(() => servers.stop()));

  it("can be used by their own cluster and by no other", async () => {
    const admin = { AWS_ACCESS_KEY_ID: "admin", AWS_SECRET_ACCESS_KEY: "key-of-admin" };
    const { endpoint, env, stop } = await startWeed(servers.folder, serverCommand({ storageGiB: 1 }).slice(2), admin);
    stopWeed = stop;
    const status = (user: string, key: string, method: string, path: string) =>
      servers.run([
        ...["curl", "--silent", "--noproxy", "*", "--output", "/dev/null", "--write-out", "%{http_code}", "-X", method],
        ...(user ? ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", `${user}:${key}`] : []),
        ...["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", `${endpoint}/${path}`],
      ]);
    await eventually(() => assert.equal(status("admin", "key-of-admin", "GET", ""), "200"));
    for (const cluster of ["media", "games", "media"]) {
      const { command } = containerOf(bucketObjects(cluster, "source").at(-1) ?? assert.fail());
      assert.doesNotMatch(servers.run(command, { ...env, SECRET_KEY: `key-of-${cluster}` }), /key-of/);
    }
    const { AWS_ACCESS_KEY_ID: user = "", BUCKET_NAME: own } = bucketKeys("media", "s3.example.net");
    await eventually(() => assert.equal(status(user, "key-of-media", "PUT", `${own}/film`), "200"));
    assert.deepEqual(
      [
        status(user, "key-of-media", "GET", `${own}/film`),
        status("admin", "key-of-admin", "GET", `${own}/film`),
        status("downstream-games", "key-of-games", "GET", "downstream-games"),
        status("downstream-games", "key-of-games", "GET", `${own}/film`),
        status(user, "key-of-media", "PUT", "downstream-games/film"),
        status("", "", "GET", `${own}/film`),
      ],
      ["200", "200", "200", "403", "403", "403"],
    );
  });
});
