import assert from "node:assert/strict";
import { driftText } from "../../../src/cli/drift/drift-text.ts";
import type { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { silent, TestSite } from "../support/site.ts";

const configMap = (name: string, value: string) => ({
  manifests: [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace: name }, data: { value } }],
});
const claim = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "files", namespace: "notes" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
};

function startPod(api: ClusterApi): void {
  const spec = {
    containers: [{ name: "web" }],
    volumes: [{ name: "files", persistentVolumeClaim: { claimName: "files" } }],
  };
  api.create({ apiVersion: "v1", kind: "Pod", metadata: { name: "web", namespace: "notes" }, spec });
}

describe("a commit with a new volume and unrelated changes", function () {
  this.timeout(600_000);
  const site = new TestSite();
  const storage = { openebs: { settings: { defaultClass: true } }, volsync: true, "snapshot-controller": true };
  after(() => site.remove());

  before(async () => {
    site.edit("shared", (config) => Object.assign(config, { backup: { ...ownBackupSettings, ping: true } }));
    const addons = { ...storage, blog: configMap("blog", "old"), wiki: configMap("wiki", "old") };
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons }));
    await site.deploy("luna");
    const more = {
      "kube-prometheus-stack": { settings: { storageGiB: 0 } },
      blog: { ...configMap("blog", "new"), after: ["kube-prometheus-stack"] },
      notes: { manifests: [claim] },
    };
    site.edit("luna", (config) =>
      Object.assign(config, { addons: { ...addons, ...more }, backup: { volumes: ["notes/files"] } }),
    );
  });

  it("is told from drift before it is deployed", async () => {
    const merged = await runCommand(site, 0, "drift", "luna", "--strict", "--allow-undeployed");
    assert.match(String(merged.undeployed), /blog/);
    assert.deepEqual(merged.drift, merged.undeployed);
    assert.deepEqual(merged.health, [{ stack: "luna", state: "healthy", problems: [], causes: [] }]);
    await byHand(site, "luna", async ({ api, shell, settle }) => {
      await shell("kubectl delete configmap wiki --namespace wiki");
      for (const [key, workload] of Object.entries(api.state.workloads))
        if (key.endsWith("/snapshot-controller")) workload.needsSecrets.push("gone");
      await settle();
    });
    const found = await runCommand(site, 3, "drift", "luna", "--allow-undeployed");
    const { drift, undeployed } = found;
    assert.match(
      driftText(found, false),
      /^Health:\n {2}luna: degraded\n {2}luna: add-on snapshot-controller: .*gone.*; next: /m,
    );
    assert.match(driftText(found, true), /^## Orrery: drift was found; luna is degraded\n/);
    assert.match(
      drift.filter((text: string) => !undeployed.includes(text)).join("\n"),
      /^.*wiki.* is missing; it was changed outside of Orrery; to restore it, run `.* up luna --refresh .*`$/,
    );
  });

  it("only leaves out the volume's application while the bucket is down", async () => {
    const { stacks } = await site.run("up luna --only", silent, { faults: [{ provider: "s3", kind: "error" }] });
    assert.match(JSON.stringify(stacks[0]?.failure), /volume notes\/files: cannot list s3:.*backup.startEmpty/);
    await byHand(site, "luna", ({ api }) => {
      assert.equal(api.get("v1", "ConfigMap", "blog", "blog")?.data.value, "new");
      assert.equal(api.get("v1", "PersistentVolumeClaim", "files", "notes"), undefined);
      assert.throws(() => startPod(api), /has not finished restoring volume notes\/files/);
    });
  });

  it("is completed by the next up, which warns once about alerts without a receiver", async () => {
    const { luna } = await site.succeed("up luna --only");
    assert.equal(luna?.warnings.filter((text) => text.includes("alerts have no receiver")).length, 1);
    await byHand(site, "luna", ({ api }) => {
      startPod(api);
      assert.deepEqual(Object.keys(api.get("v1", "Secret", "backup-ping", "talos-backup")?.data), ["PING_URL"]);
      assert.ok(api.get("batch/v1", "CronJob", "backup-ping", "talos-backup"));
    });
  });
});
