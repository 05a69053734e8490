import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../../machines/tools/run-tool.ts";
import { deployForSuite, realCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await realCluster({ workers: {} });
const names = cluster.facts.nodes.map(({ name }) => name);

function setQuota(bytes: string): void {
  const etcd = { extraArgs: { "quota-backend-bytes": bytes } };
  // Deleted objects stay in use until a compaction, which by default takes up to ten minutes.
  const apiServer = { extraArgs: { "etcd-compaction-interval": "10s" } };
  cluster.edit(({ machine }) => Object.assign(machine, { controlPlanePatches: [{ cluster: { etcd, apiServer } }] }));
}

/** Creates ConfigMaps, and returns the error that has stopped it. */
async function fill(count: number, bytes: number): Promise<string> {
  const batch = Math.ceil(2_000_000 / bytes);
  const file = join(cluster.site.folder, "filler.json");
  const metadata = { generateName: "filler-", labels: { filler: "true" } };
  const item = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata,
    binaryData: { a: randomBytes(bytes).toString("base64") },
  };
  writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "List", items: Array(batch).fill(item) }));
  const kubeconfig = join(cluster.site.folder, "kubeconfig");
  const args = ["--kubeconfig", kubeconfig, "create", "--validate=false", "-f", file];
  for (let created = 0; created < count; created += batch) {
    const { code, stderr } = await run("kubectl", args, { timeoutSeconds: 300 });
    if (code !== 0) return stderr;
  }
  return "";
}

const warnings = async (): Promise<string> => (await cluster.succeed("status luna")).warnings.join("\n");
const withAlarm = (): Promise<string[]> => cluster.nodesWith("NOSPACE", "etcd", "status");

async function leader(): Promise<string | undefined> {
  const tables = await Promise.all(names.map((name) => cluster.talosctl(name, "etcd", "status")));
  return names.find((_, index) => /\b([0-9a-f]{16})\b.*\b\1\b/.test(tables[index] ?? ""));
}

async function defragment(): Promise<void> {
  const [last, boots] = [await leader(), await cluster.boots()];
  const { error, members } = await cluster.dataCenter.command("defragment luna");
  assert.equal(error, undefined);
  assert.deepEqual([members.length, members[2].node, await cluster.boots()], [3, last, boots]);
}

(cluster.driver.canReboot ? describe : describe.skip)("a full etcd on real Talos", () => {
  deployForSuite(cluster, [], () => {
    setQuota(String(32 * 2 ** 20));
    return cluster.succeed("up luna");
  });

  it("ends the alarm by defragmenting, if some space is unused", async () => {
    // Large objects leave large gaps.
    assert.match(await fill(40, 900_000), /database space exceeded/);
    assert.deepEqual(await withAlarm(), names);
    const hint = /the alarm NOSPACE .*; run `.* defragment luna/;
    assert.match(await warnings(), hint);
    assert.match((await cluster.dataCenter.command("reboot luna lunacp01")).error, hint);
    await defragment();
    await cluster.createSecret("defragmented");
    assert.deepEqual(await withAlarm(), []);
  });

  it("ends the alarm with the larger quota of the hint, if the space is in use", async () => {
    // Each round leaves less unused space.
    let error: string | undefined;
    for (let round = 0; round < 5 && !error; round += 1) {
      assert.match(await fill(200, 200_000), /database space exceeded/);
      ({ error } = await cluster.dataCenter.command("defragment luna"));
    }
    setQuota(/quota-backend-bytes to "(\d+)"/.exec(error ?? "")?.[1] ?? assert.fail(error));
    assert.deepEqual(await withAlarm(), names);
    assert.match((await cluster.succeed("preview luna --only")).warnings.join("\n"), /NOSPACE.*without a drain/);
    await cluster.succeed("up luna");
    assert.deepEqual(await withAlarm(), []);
    assert.deepEqual(await cluster.nodesWith("--quota-backend-bytes=67108864", "processes"), names);
    await cluster.createSecret("larger");
    await cluster.assertComplete();
    assert.deepEqual(await cluster.secrets(), ["defragmented", "larger"]);
  });

  it("warns before the quota, and defragments through the gate", async () => {
    assert.equal(await fill(100, 100_000), "");
    assert.match(await warnings(), /once it reaches its quota: .* of 67 MB .* defragment luna/);
    await cluster.kubectl("delete", "configmaps", "--selector=filler", "--wait=false");
    await within(300, async () => {
      for (const name of names) assert.match(await cluster.talosctl(name, "etcd", "status"), / (\d\.\d MB|\d+ kB) \(/);
    });
    await defragment();
    assert.doesNotMatch(await warnings(), /quota/);
  });
});
