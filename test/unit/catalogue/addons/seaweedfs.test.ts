import assert from "node:assert/strict";
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { bucketScript, serverCommand } from "../../../../catalogue/seaweedfs-server.ts";
import { refused, storage } from "./planned.ts";

describe("seaweedfs", () => {
  it("refuses a bucket name that could be read as an option or a command", () => {
    for (const name of ["-force", "a b c", "a;bc", "ab"]) {
      const [problem = ""] = refused("sol", { ...storage, seaweedfs: { settings: { buckets: [{ name }] } } });
      assert.match(problem, /^addons.seaweedfs.settings.buckets\[0\].name/);
    }
  });

  it("can run next to minio, while buckets are copied", () => {
    assert.deepEqual(refused("sol", { ...storage, seaweedfs: true, minio: true }), []);
  });

  const weed = process.env.WEED;
  (weed ? it : it.skip)(
    "keeps objects across a restart of the real server, and asks for credentials",
    async function () {
      this.timeout(300_000);
      const folder = mkdtempSync(join(tmpdir(), "seaweedfs-"));
      const keys = { AWS_ACCESS_KEY_ID: "admin", AWS_SECRET_ACCESS_KEY: "test-key" };
      const env = { PATH: `${dirname(weed ?? "")}:${process.env.PATH}`, BUCKETS_MASTER: "127.0.0.1:19433", ...keys };
      const run = async (file: string, ...args: string[]) => (await promisify(execFile)(file, args, { env })).stdout;
      const url = "http://127.0.0.1:19436";
      const signed = [
        "-sS",
        "--fail-with-body",
        "-H",
        "x-amz-content-sha256: UNSIGNED-PAYLOAD",
        "--noproxy",
        "*",
        "--aws-sigv4",
        "aws:amz:us-east-1:s3",
        "--user",
        "admin:test-key",
      ];
      const ports = ["-master.port=19433", "-volume.port=19434", "-filer.port=19435", "-s3.port=19436"];
      const local = [`-dir=${folder}`, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", ...ports];
      let server: ChildProcess | undefined;
      const start = async (...buckets: string[]) => {
        const args = [...serverCommand({ storageGiB: 1 }).slice(1), ...local];
        server = spawn("weed", args, { env, cwd: tmpdir(), stdio: "ignore" });
        await run("timeout", "60", "sh", "-c", bucketScript, "buckets", ...buckets);
        const isReady = () =>
          fetch(`${url}/healthz`).then(
            ({ ok }) => ok,
            () => false,
          );
        while (!(await isReady())) await setTimeout(200);
      };
      const stop = async () => {
        if (server?.kill()) await once(server, "exit");
      };
      try {
        await start("photos");
        await run("curl", ...signed, "-X", "PUT", "-H", "Content-Type: text/plain", "-d", "cat", `${url}/photos/one`);
        assert.equal((await fetch(`${url}/photos/one`)).status, 403);
        await assert.rejects(run("curl", ...signed, "-X", "DELETE", `${url}/photos`), /409/);
        await stop();
        await start("photo", "photos");
        assert.equal(await run("curl", ...signed, "--retry", "10", `${url}/photos/one`), "cat");
        assert.match(await run("curl", ...signed, url), /<Name>photo<.*<Name>photos</s);
      } finally {
        await stop();
        rmSync(folder, { recursive: true });
      }
    },
  );
});
