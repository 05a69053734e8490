import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { findSnapshot } from "../../../src/features/backups/cli/snapshot-source.ts";
import { Backup } from "../../../src/features/backups/operations/backup.ts";
import { acceptEmptyStart, keepSnapshots } from "../../../src/features/backups/operations/kept-snapshots.ts";
import { Restore } from "../../../src/features/backups/operations/restore/restore.ts";
import { serveHttp } from "../../../src/lab/loopback.ts";
import type { Yaml } from "../../../src/lab/talos/interface.ts";
import { Store } from "../../../src/operations/snapshots/store.ts";
import { withPrivateFolder } from "../../../src/util/private-folder.ts";
import { testTool } from "../../../tools/test-tools.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { freePort } from "../../support/ports.ts";
import { startS3 } from "../../support/s3.ts";
import { measureSnapshot } from "../../tools/bench/snapshot-memory.ts";
import { planned } from "../../unit/catalogue/planned.ts";
import { openRig } from "../parts/talos/operations-rig.ts";

describe("old snapshots of etcd, with rclone and SeaweedFS", () => {
  let folder: string;
  let s3: Awaited<ReturnType<typeof startS3>>;
  let rig: Awaited<ReturnType<typeof openRig>>;
  let store: Store;
  let account: string;
  let count = 0;
  const startMs = Date.now();

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "orrery-retention-"));
    s3 = await startS3(join(folder, "s3"), "backups");
    rig = await openRig("v1.13.9", [11]);
    const place = { endpoint: s3.endpoint, region: "us-east-1", bucket: "backups", prefix: "etcd/luna" };
    store = new Store({ ...ownBackupSettings, ...place, accessKeyId: "test", secretAccessKey: "test", maxAgeHours: 3 });
  });
  beforeEach(async () => {
    account = randomUUID();
    for (const { key } of await store.bucket.list("")) await store.bucket.delete(key);
  });
  after(async () => {
    rig?.close();
    await s3?.stop();
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });

  /** Uploads snapshots that are a month old, and returns their names. */
  async function upload(snapshots: number, ageDays = 30): Promise<string[]> {
    const times = Array.from({ length: snapshots }, () => new Date(startMs - ageDays * 86_400_000 + count++ * 1000));
    const nameOf = (time: Date) => `luna-${time.toISOString().replace(/\.\d+/, "")}.snap.age`;
    for (const time of times) {
      const headers = { "x-amz-meta-mtime": String(time.getTime() / 1000) };
      assert.ok((await s3.call(`/etcd/luna/${nameOf(time)}`, { method: "PUT", body: "data", headers })).ok);
    }
    return times.map(nameOf);
  }

  /** Runs the container that follows talos-backup, with the oldest defaults. */
  async function expire(otherCommand?: string[]): Promise<void> {
    const settings = { ...ownBackupSettings, endpoint: s3.endpoint, keepAtLeast: 2 };
    const [, job]: Yaml = planned("luna", "talos-backup", { settings }).objects;
    const [container] = job.spec.jobTemplate.spec.template.spec.containers;
    const cwd = mkdtempSync(join(folder, "pod-"));
    const claims = { pod: { name: "job", uid: randomUUID() }, serviceaccount: { name: "default", uid: account } };
    writeFileSync(
      join(cwd, "token"),
      `a.${Buffer.from(JSON.stringify({ "kubernetes.io": claims })).toString("base64url")}.b`,
    );
    const env = {
      ...Object.fromEntries(container.env.map(({ name, value }: Yaml) => [name, value])),
      PATH: `${dirname(testTool("rclone"))}:${process.env.PATH}`,
      AWS_ACCESS_KEY_ID: "test",
      AWS_SECRET_ACCESS_KEY: "test",
      TOKEN_FILE: "token",
      // A test cannot set the time of an upload.
      RCLONE_USE_SERVER_MODTIME: "false",
    };
    const [program, ...args] = otherCommand ?? container.command;
    await promisify(execFile)(program, args, { cwd, env });
  }

  /** Runs the first job of a cluster, and returns its snapshot and three later ones. */
  async function runForWeeks(): Promise<string[]> {
    const first = await upload(1);
    await expire();
    return [...first, ...(await upload(3))];
  }

  async function restore(file?: string, more = {}): Promise<void> {
    rig.lab.talos.api.machines.wipe(rig.machineOf("node11"), true);
    await rig.lab.world.clock.sleep(60_000);
    const snapshot = file ? { name: file, file } : undefined;
    const rest = { identities: () => [], wipe: [], record: join(folder, "restoring"), healthTimeoutSeconds: 3000 };
    await new Restore({ ...rig.options, ...rest, folder, store, hasJob: true, snapshot, ...more }).run();
  }

  const names = async () => (await store.list()).map(({ name }) => name);
  const save = () => new Backup({ ...rig.options, folder }).run();
  const find = (from = "latest") =>
    withPrivateFolder(async (to) => (await findSnapshot(from, folder, { ...rig.options, folder, store }, to)).name);

  it("reach a bucket with Object Lock, although talos-backup sends no checksum", async () => {
    const locked = await serveHttp((incoming, response) => {
      const { method, headers, url } = incoming;
      if (method === "PUT" && !headers["content-md5"]) return void response.writeHead(400).end();
      const relayed = request(`${s3.endpoint}${url}`, { method, headers }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers)),
      );
      incoming.pipe(relayed);
    });
    const settings = { ...ownBackupSettings, endpoint: locked.url, objectLock: true };
    const [, job]: Yaml = planned("luna", "talos-backup", { settings }).objects;
    const address = `127.0.0.1:${await freePort()}`;
    const steps = JSON.stringify(job.spec.jobTemplate.spec.template.spec.initContainers);
    const cwd = mkdtempSync(join(folder, "pod-"));
    const [outbox, snapshot, uploader] = JSON.parse(steps.replaceAll("127.0.0.1:9000", address)).map(
      ({ command, env }: Yaml) => {
        const own = Object.fromEntries(env.map(({ name, value }: Yaml) => [name, value]));
        const PATH = `${dirname(testTool("rclone"))}:${process.env.PATH}`;
        return [
          command[0],
          command.slice(1),
          { cwd, env: { ...own, PATH, HOME: cwd, AWS_ACCESS_KEY_ID: "test", AWS_SECRET_ACCESS_KEY: "test" } },
        ];
      },
    );
    const server = spawn(outbox[0], outbox[1], { ...outbox[2], stdio: "ignore" });
    const [ended, name] = [once(server, "exit"), "luna-2026-01-01T00:07:00Z.snap.age"];
    try {
      const { CUSTOM_S3_ENDPOINT, BUCKET, S3_PREFIX } = snapshot[2].env;
      const url = `${CUSTOM_S3_ENDPOINT}/${BUCKET}/${S3_PREFIX}/${name}`;
      const put = () => fetch(url, { method: "PUT", body: "data" }).catch(() => undefined);
      while (!(await put()) && server.exitCode === null) await sleep(200);
      await promisify(execFile)(uploader[0], uploader[1], uploader[2]);
    } finally {
      server.kill();
      locked.close();
    }
    assert.deepEqual([String(await store.bucket.read(store.keyOf(name))), await ended], ["data", [0, null]]);
  });

  it("expire, except a minimum number, recent ones, and other files", async () => {
    const others = ["etcd/luna/notes.txt", "etcd/luna2/a.snap.age"];
    for (const key of others)
      await s3.call(`/${key}`, { method: "PUT", body: "a", headers: { "x-amz-meta-mtime": "1" } });
    const old = await runForWeeks();
    await expire();
    assert.deepEqual(await names(), old.slice(-2));
    const recent = await upload(3, 13);
    await expire();
    assert.deepEqual(await names(), recent);
    for (const key of others) assert.ok(await store.bucket.read(key));
  });

  it("have a job that also deletes the stale locks of volumes, and nothing else there", async () => {
    const repository = "data/luna/volume/locks/locks/20260131T040000Z-a";
    const ages = { [`${repository}/locks/stale`]: 31, [`${repository}/locks/held`]: 6, [`${repository}/config`]: 99 };
    for (const [key, minutes] of Object.entries({ ...ages, "data/sol/volume/a/b/c/locks/other": 99 })) {
      const headers = { "x-amz-meta-mtime": String(Date.now() / 1000 - minutes * 60) };
      await s3.call(`/${key}`, { method: "PUT", body: "a", headers });
    }
    await expire();
    assert.deepEqual((await store.bucket.list("data/")).map(({ key }) => basename(key)).sort(), [
      "config",
      "held",
      "other",
    ]);
  });

  it("remain if they are from an earlier release, or from an earlier cluster of the same name", async () => {
    const lost = [...(await upload(3)), ...(await runForWeeks())];
    account = randomUUID();
    const own = await runForWeeks();
    await expire();
    // Its first job cannot tell whether the other cluster still runs.
    assert.deepEqual(await names(), [...lost, own[0], ...own.slice(-2)]);
    assert.equal(await find(), own.at(-1));
    assert.match(rig.logged.join(), new RegExp(`was created again, ${lost.at(-1)} is the last snapshot`));
  });

  it("remain if another site has a cluster of the same name, and expire again when it has stopped", async () => {
    const [own, other] = [account, randomUUID()];
    const runJob = async (of: string): Promise<string[]> => {
      account = of;
      const added = await upload(1);
      await expire();
      return added;
    };
    const shared = [...(await runJob(own)), ...(await runJob(other)), ...(await runJob(own))];
    // The times in a listing have whole seconds.
    await sleep(1000);
    shared.push(...(await upload(2)), ...(await runJob(other)), ...(await runJob(own)));
    const later = [...(await upload(3)), ...(await runJob(own))];
    assert.deepEqual(await names(), [...shared, ...later.slice(-2)]);
  });

  it("remain if the user has copied them under another name, unlike those of commands", async () => {
    await upload(1);
    await expire();
    const headers = { "x-amz-meta-mtime": String(startMs / 1000 - 40 * 86_400) };
    const copies = ["audit.snap.age", "luna-2020-01-31T04:00:00Z-audit.snap.age"];
    for (const name of [...copies, "manual-2020-01-31T04:00:00.123Z.snap.age"])
      await s3.call(`/etcd/luna/${name}`, { method: "PUT", body: "data", headers });
    const own = await upload(2);
    await expire();
    assert.deepEqual((await names()).sort(), [...copies, ...own].sort());
  });

  it("remain after a restore of the same job", async () => {
    const lost = await runForWeeks();
    await restore(await save());
    const own = await upload(3);
    await expire();
    assert.deepEqual(await names(), [...lost, ...own.slice(-2)]);
    assert.equal(await find(), own.at(-1));
  });

  it("remain after a restore of the job of an earlier release", async () => {
    const lost = await upload(2);
    const args = ["delete", ":s3:backups/etcd/luna", "--min-age=14d", "--include=/*.snap.age"];
    // As in Protocol Buffers.
    writeFileSync(join(folder, "db"), args.map((arg) => `"${String.fromCharCode(arg.length)}${arg}`).join(""));
    assert.ok(await keepSnapshots(store, join(folder, "db"), () => {}));
    assert.deepEqual(await names(), lost);
    await expire(["rclone", ...args]);
    assert.deepEqual(
      await names(),
      lost.map((name) => `kept/${name}`),
    );
    assert.equal(await find(lost[0]), `kept/${lost[0]}`);
  });

  it("are not hidden by a cluster that started empty", async () => {
    const [file, [lost]] = [await save(), await upload(1)];
    await restore();
    assert.equal(await find(), lost);
    const [empty] = await upload(1);
    const choice = new RegExp(`started empty; use --from ${lost} .* --from ${empty};`);
    await assert.rejects(find(), choice);
    assert.deepEqual([await find(lost), await find(empty)], [lost, empty]);
    for (const from of [undefined, file]) {
      await restore(from);
      await assert.rejects(find(), choice);
    }
    assert.deepEqual(await upload(1), [await find()]);
    await restore();
    await acceptEmptyStart(store);
    assert.deepEqual(await upload(1), [await find()]);
  });

  it("do not prevent a restore from a file while the bucket is not available", async () => {
    const lines: string[] = [];
    const refusing = new Store({ ...store.access, secretAccessKey: "wrong" });
    await restore(await save(), { store: refusing, log: (line: string) => lines.push(line) });
    assert.match(lines.join("\n"), /warning: cannot protect the earlier snapshots.*SignatureDoesNotMatch/);
  });

  it("are transferred without being held in memory", async () => {
    const { sizeMiB, peakMiB } = await measureSnapshot(join(folder, "memory"), 512, "transfer");
    assert.ok(peakMiB < sizeMiB, `${peakMiB} MiB`);
  });
});
