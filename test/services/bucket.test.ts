import assert from "node:assert/strict";
import { bucketKeys, bucketObjects } from "../../components/downstream-clusters/services/bucket.ts";
import { containerOf, eventually, freePort, Servers } from "./servers.ts";

describe("buckets of downstream clusters, with a real SeaweedFS", () => {
  const servers = new Servers();
  after(() => servers.stop());

  it("can be used by their own cluster and by no other", async () => {
    const ports: Record<string, number> = {};
    for (const part of ["master", "volume", "filer", "s3"]) {
      for (const key of [`${part}.port`, `${part}.port.grpc`]) ports[key] = await freePort();
    }
    servers.start(
      [
        ...["weed", "server", `-dir=${servers.folder}`, "-ip=127.0.0.1", "-filer", "-s3", "-s3.port.iceberg=0"],
        ...["-master.volumeSizeLimitMB=16", "-volume.max=100"],
        ...Object.entries(ports).map(([key, port]) => `-${key}=${port}`),
      ],
      { AWS_ACCESS_KEY_ID: "admin", AWS_SECRET_ACCESS_KEY: "key-of-admin" },
    );
    const status = (user: string, key: string, method: string, path: string) =>
      servers.run([
        ...["curl", "--silent", "--noproxy", "*", "--output", "/dev/null", "--write-out", "%{http_code}", "-X", method],
        ...(user ? ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", `${user}:${key}`] : []),
        ...["--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD", `http://127.0.0.1:${ports["s3.port"]}/${path}`],
      ]);
    await eventually(() => assert.equal(status("admin", "key-of-admin", "GET", ""), "200"));
    for (const cluster of ["media", "games", "media"]) {
      const { command } = containerOf(bucketObjects(cluster, "source").at(-1) ?? assert.fail());
      const BUCKETS_MASTER = `127.0.0.1:${ports["master.port"]}.${ports["master.port.grpc"]}`;
      assert.doesNotMatch(servers.run(command, { BUCKETS_MASTER, SECRET_KEY: `key-of-${cluster}` }), /key-of/);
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
