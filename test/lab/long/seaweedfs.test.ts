import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { AwsClient } from "aws4fetch";
import { bucketScript, serverCommand } from "../../../src/catalogue/seaweedfs/server.ts";
import { startWeed } from "../../support/s3.ts";

describe("the server of the add-on seaweedfs", () => {
  const keys = { AWS_ACCESS_KEY_ID: "admin", AWS_SECRET_ACCESS_KEY: "test-key" };
  const client = new AwsClient({ accessKeyId: "admin", secretAccessKey: "test-key", service: "s3" });
  const signed = (path: string, init?: RequestInit) => client.fetch(weed.endpoint + path, init);
  let folder: string;
  let weed: Awaited<ReturnType<typeof startWeed>>;

  async function start(...buckets: string[]): Promise<void> {
    weed = await startWeed(folder, serverCommand({ storageGiB: 1 }, "4.18").slice(2), keys);
    await promisify(execFile)("sh", ["-c", bucketScript, "buckets", ...buckets], { env: weed.env, timeout: 60_000 });
  }

  before(() => {
    folder = mkdtempSync(join(tmpdir(), "seaweedfs-"));
  });
  after(async () => {
    await weed?.stop();
    rmSync(folder, { recursive: true });
  });

  it("keeps objects across a restart, and asks for credentials", async () => {
    await start("photos");
    assert.equal((await signed("/photos/one", { method: "PUT", body: "cat" })).status, 200);
    assert.equal((await fetch(`${weed.endpoint}/photos/one`)).status, 403);
    assert.equal((await signed("/photos", { method: "DELETE" })).status, 409);
    await weed.stop("SIGTERM");
    await start("photo", "photos");
    assert.equal(await (await signed("/photos/one")).text(), "cat");
    assert.match(await (await signed("/")).text(), /<Name>photo<.*<Name>photos</s);
  });
});
