import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { readStackFiles } from "../../../../../src/config/load.ts";
import type { Yaml } from "../../../../../src/lab/talos/interface.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { testTool } from "../../../../../tools/test-tools.ts";
import { freePort } from "../../../../support/ports.ts";
import { startS3 } from "../../../../support/s3.ts";

describe("the job of backup.ping in examples/platform, with rclone, curl and SeaweedFS", () => {
  const calls: string[] = [];
  const monitor = createServer(({ url = "" }, response) => {
    calls.push(url);
    if (url.startsWith("/wrong")) response.writeHead(404).end(`Cannot GET ${url}`);
    else response.end(url.startsWith("/deleted") ? "OK (not found)" : "OK");
  });
  let cwd: string;
  let s3: Awaited<ReturnType<typeof startS3>>;
  let pod: Yaml;

  before(async () => {
    cwd = mkdtempSync(join(tmpdir(), "orrery-ping-"));
    s3 = await startS3(join(cwd, "s3"), "backups");
    await once(monitor.listen(0, "127.0.0.1"), "listening");
    const objects = planCluster("sol", readStackFiles("examples/platform")).addons.flatMap(({ objects }) => objects);
    const job: Yaml = objects.find(({ kind, metadata }) => kind === "CronJob" && metadata.name === "backup-ping");
    pod = job.spec.jobTemplate.spec.template.spec;
  });
  after(async () => {
    monitor.close();
    await s3?.stop();
    rmSync(cwd, { recursive: true, force: true, maxRetries: 5 });
  });

  /** Runs a container, and returns its exit code and its log. */
  function run({ command: [program, ...args], env: own }: Yaml, more: object): Promise<string> {
    const PATH = `${dirname(testTool("rclone"))}:${process.env.PATH}`;
    const env = { ...Object.fromEntries(own.map(({ name, value }: Yaml) => [name, value])), PATH, ...more };
    return new Promise((resolve) => {
      execFile(program, args, { cwd, env }, (error, ...log) => resolve(`${error?.code ?? 0} ${log.join("")}`.trim()));
    });
  }

  it("only continues while each backup is recent, also in downstream clusters", async () => {
    const upload = async (key: string, hours = 0) => {
      const headers = { "x-amz-meta-mtime": String(Date.now() / 1000 - hours * 3600) };
      assert.ok((await s3.call(`/${key}`, { method: "PUT", body: "data", headers })).ok);
    };
    const check = (more = {}) =>
      run(pod.initContainers[0], {
        RCLONE_S3_ENDPOINT: s3.endpoint,
        AWS_ACCESS_KEY_ID: "test",
        AWS_SECRET_ACCESS_KEY: "test",
        // A test cannot set the time of an upload.
        RCLONE_USE_SERVER_MODTIME: "false",
        ...more,
      });
    const [database, volume] = [
      "data/sol/database/zitadel/zitadel-database",
      "data/sol/downstream/media/volume/plex/plex",
    ];
    for (const cluster of ["media", "dev"]) await upload(`etcd/sol/downstream/${cluster}/a.snap.age`, 2);
    await upload("data/sol/openbao/openbao/openbao/1/a.snap", 48);
    await upload("data/sol/database/powerdns/powerdns-database/1/base/a/data.tar.gz");
    await upload("data/sol/volume/seaweedfs/seaweedfs/1/snapshots/a");
    await upload("etcd/sol/a.snap.age", 4);
    await upload(`${database}/1/base/a/backup.info`);
    await upload(`${volume}/1/snapshots/a`, 50);
    await upload(`${volume}/1/locks/a`);
    assert.equal(
      await check(),
      `1 backups are missing, etcd/sol has none from the last 3 hours, ${database} has none from the last 49 hours, ${volume} has none from the last 49 hours`,
    );
    for (const key of ["etcd/sol/b.snap.age", `${database}/1/base/b/data.tar.gz`, `${volume}/1/snapshots/b`])
      await upload(key);
    assert.equal(await check(), "0");
    assert.match(await check({ FOLDER: ":s3:missing/" }), /^[1-9]/);
    // A rebuilt cluster follows its predecessor.
    const runs = {
      "kept/account-a.txt": 90,
      "writers/a": 2,
      "kept/account-b.txt": 1,
      "writers/b": 1,
      "writers/old": 9,
    };
    for (const folder of ["etcd/sol", "etcd/sol/downstream/dev"])
      for (const [key, hours] of Object.entries(runs)) await upload(`${folder}/${key}`, hours);
    assert.equal(await check(), "0");
    for (const folder of ["etcd/sol", "etcd/sol/downstream/dev"]) {
      await upload(`${folder}/writers/a`, 0.5);
      assert.ok((await check()).startsWith(`1 two clusters with the same name write to ${folder}, `));
      await upload(`${folder}/writers/a`, 4);
    }
    for (const id of "cdef") await upload(`${volume}/1/snapshots/${id}`, 0.5);
    assert.equal(await check(), "0");
    await upload(`${volume}/1/snapshots/g`);
    assert.match(await check(), /^1 .*plex has six or more attempts from the last hour/);
  });

  it("calls the URL as it is, and never prints it", async () => {
    const origin = `http://127.0.0.1:${(monitor.address() as AddressInfo).port}`;
    const ping = (url: string) => run(pod.containers[0], { PING_URL: url });
    const path = '/api/push/token?status=up&msg="$(id)[1-2]\\&ping=';
    assert.equal(await ping(`${origin}${path}\n`), "0");
    assert.deepEqual(calls, [path]);
    const failed = "1 cannot call orrery:backupPingUrl:";
    assert.equal(await ping(`${origin}/wrong/token`), `${failed} the monitor has answered with status 404`);
    assert.equal(await ping(`${origin}/deleted/token`), `${failed} the monitor has no such check`);
    assert.equal(await ping("token"), `${failed} it must start with https:// or http://`);
    assert.match(await ping(`http://127.0.0.1:${await freePort()}/token`), /^1 [^/]*curl has exited with 7 [^/]*$/);
  });
});
