import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pauseOf } from "../../../../src/features/downstream/operations/pause.ts";
import { pauseInSnapshot } from "../../../../src/features/downstream/operations/paused-snapshot.ts";
import { requireIntact } from "../../../../src/operations/snapshots/snapshot-file.ts";
import { requireWithin } from "../../../../src/util/wait.ts";
import { testTool } from "../../../../tools/test-tools.ts";

describe("the pause inside a snapshot of real etcd", () => {
  let cwd = "";
  before(() => {
    cwd = mkdtempSync(join(tmpdir(), "orrery-etcd-"));
  });
  after(() => rmSync(cwd, { recursive: true, force: true }));

  const [client, peer] = ["unix://client:0", "unix://peer:0"];
  const member = ["--name=one", `--initial-cluster=one=${peer}`, `--initial-advertise-peer-urls=${peer}`];
  const etcdctl = (...args: string[]): string =>
    execFileSync(`${testTool("etcd")}ctl`, [`--endpoints=${client}`, ...args], {
      cwd,
      encoding: "utf8",
      stdio: "pipe",
    });
  async function withEtcd(data: string, work: () => void): Promise<void> {
    const urls = [`--listen-client-urls=${client}`, `--advertise-client-urls=${client}`, `--listen-peer-urls=${peer}`];
    const etcd = spawn(testTool("etcd"), [`--data-dir=${data}`, ...member, ...urls], { cwd, stdio: "ignore" });
    const ended = once(etcd, "close");
    try {
      await requireWithin(60, async () => void etcdctl("endpoint", "health"));
      work();
    } finally {
      etcd.kill();
      await ended;
    }
  }
  const keyOf = (path: string): string => `/registry/cluster.x-k8s.io/clusters/${path}`;
  const applied = { manager: "pulumi-kubernetes", operation: "Apply" };
  const ofStatus = { manager: "manager", operation: "Update", subresource: "status", fieldsV1: { "f:status": {} } };
  const cluster = (path: string, spec = {}, managedFields: object[] = [applied, ofStatus]): string => {
    const [namespace, name] = path.split("/");
    // The object spans several pages, and several chunks of the file.
    return JSON.stringify({ metadata: { name, namespace, managedFields }, spec, status: { text: "ä".repeat(40_000) } });
  };

  it("is there when etcd starts, and changes nothing else", async () => {
    const others = {
      [keyOf("own/foreign")]: cluster("own/foreign"),
      [keyOf("dev/dev")]: cluster("dev/dev", { paused: true }),
      [keyOf("new/new")]: cluster("new/new", {}, []),
      "/registry/configmaps/default/copy": `${keyOf("media/media")} ${cluster("media/media")}`,
    };
    const file = join(cwd, "snapshot.db");
    await withEtcd("before", () => {
      for (const revision of [1, 2]) etcdctl("put", keyOf("media/media"), cluster("media/media", { revision }));
      for (const [key, value] of Object.entries(others)) etcdctl("put", key, value);
      etcdctl("snapshot", "save", file);
    });
    await pauseInSnapshot(file);
    await requireIntact("it", file);
    etcdctl("snapshot", "restore", file, "--data-dir=after", ...member);
    await withEtcd("after", () => {
      const read = (key: string): string => etcdctl("get", key, "--print-value-only").slice(0, -1);
      const media = JSON.parse(read(keyOf("media/media")));
      assert.equal(pauseOf(media), "management-restore");
      assert.deepEqual(
        [media.spec.revision, media.metadata.managedFields, media.status.text.length],
        [2, [applied], 40_000],
      );
      for (const [key, value] of Object.entries(others)) assert.ok(read(key) === value, key);
    });
  });
});
