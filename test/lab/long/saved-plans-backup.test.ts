import assert from "node:assert/strict";
import { join } from "node:path";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

describe("the setting backup with a saved plan of Pulumi", function () {
  this.bail(true);
  const site = new TestSite();
  const plan = join(site.folder, "plan.json");
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  const deploy = async (...names: string[]): Promise<void> => {
    const manifests = names.map((name) => ({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name, namespace: "notes" },
      spec,
    }));
    site.edit("luna", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, delivery: "direct" });
      config.backup = { volumes: names.map((name) => `notes/${name}`) };
      config.addons = { openebs: { settings: { defaultClass: true } }, notes: { manifests } };
    });
    const errors = await withPulumi(site, "luna", async (stack, options) => {
      await stack.setConfig("orrery:backupSecretKey", { value: "of-the-bucket", secret: true });
      await stack.preview({ ...options, plan });
      await stack.up({ ...options, plan });
    });
    assert.deepEqual(errors, []);
  };
  before(async () => {
    site.edit("shared", (config) => Object.assign(config, { backup: ownBackupSettings }));
    await site.succeed("up shared");
  });
  after(() => site.remove());

  it("creates a cluster", () => deploy("files"));
  it("adds a volume", () => deploy("files", "photos"));
});
