import assert from "node:assert/strict";
import { join } from "node:path";
import { parse } from "yaml";
import { openTerminal } from "../../../src/cli/progress/terminal.ts";
import type { DrilledItem } from "../../../src/features/backups/cli/drill-data.ts";
import { restoreData, restoredText } from "../../../src/features/backups/cli/restore-data.ts";
import type { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { dataOf } from "../../../src/lab/kubernetes/databases.ts";
import { volumeFiles } from "../../../src/lab/kubernetes/volsync.ts";
import { LabBucket } from "../../../src/lab/s3/buckets.ts";
import { ownBackupSettings } from "../../support/backup-settings.ts";
import { withKeyboard } from "../../support/keyboard.ts";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { runInLab } from "../support/lab-command.ts";
import { silent, TestSite } from "../support/site.ts";

describe("the commands restore and drill for the data of applications", () => {
  const site = new TestSite();
  const restore = (code: number, ...words: string[]) => runCommand(site, code, "restore", "luna", ...words);
  const volume = (api: ClusterApi) => api.get("v1", "PersistentVolumeClaim", "files", "notes")?.spec.volumeName;
  const database = (api: ClusterApi) => api.all("clusters.postgresql.cnpg.io")[0] ?? assert.fail("no database");
  const writeAndWait = (text: string) =>
    byHand(site, "luna", async ({ api, settle }) => {
      await settle();
      volumeFiles(api.world)[volume(api)] = { note: text };
      dataOf(api, database(api)).rows.push(text);
      api.world.touch();
      await settle();
      await api.world.clock.sleep(86_400_000);
      await settle();
    });
  let goodTime: string;
  after(() => site.remove());

  before(async () => {
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    const claim = {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "files", namespace: "notes" },
      spec,
    };
    site.edit("shared", (config) => Object.assign(config, { backup: ownBackupSettings }));
    site.edit("luna", (config) => {
      Object.assign(config, {
        domain: "luna.example.net",
        controlPlanes: { count: 1 },
        workers: {},
        delivery: "direct",
      });
      config.backup = { volumes: ["notes/files"] };
      config.addons = {
        openebs: { settings: { defaultClass: true } },
        "cert-manager": true,
        "cloudnative-pg": true,
        "cloudnative-pg-barman": false,
        openbao: { settings: { replicas: 1, selfSetUp: {} } },
        powerdns: true,
        notes: { manifests: [claim] },
      };
    });
    await site.succeed("up luna");
    await writeAndWait("good");
    // The database moves from the built-in Barman to the plugin, as one of version 1.2 does.
    site.edit("luna", (config) => Reflect.deleteProperty(config.addons as object, "cloudnative-pg-barman"));
    const { luna } = await site.succeed("up luna --only");
    assert.doesNotMatch(JSON.stringify(luna?.changes), /"(replace|delete)/);
    assert.deepEqual(luna?.warnings, []);
    await writeAndWait("damage");
  });

  it("list the backups, and name what can be restored", async () => {
    const listed = await restore(0, "--volume", "notes/files");
    assert.match(restoredText(listed), /Z {2}\w{8} {2}latest\n.* restore luna --volume notes\/files --at <time>$/);
    goodTime = new Date(Date.parse(listed.backups[0].time) + 30_000).toISOString();
    const request = { folder: site.folder, lab: true, json: true, yes: true, volume: "files" };
    await assert.rejects(restoreData("luna", request, { options: silent, log() {} }), /available: notes\/files$/);
  });

  it("replace no data if the user types another name", async () => {
    const request = { folder: site.folder, lab: true, json: true, yes: false, volume: "notes/files", at: "latest" };
    const restore = () => restoreData("luna", request, openTerminal({ json: true, lab: false }));
    const { screen } = await withKeyboard(["notes\n"], () => assert.rejects(restore(), /nothing was restored/));
    assert.match(screen, /Type "files" to continue/);
  });

  it("take a volume, a database and OpenBAO back, and keep their schedules", async () => {
    let name = "";
    await byHand(site, "luna", ({ api }) => {
      name = database(api).metadata.name;
    });
    await restore(0, "--volume", "notes/files", "--at", goodTime);
    await restore(0, "--database", `powerdns/${name}`, "--at", goodTime);
    await restore(0, "--openbao", "--at", "latest");
    await byHand(site, "luna", async ({ api, settle }) => {
      await settle();
      assert.deepEqual(
        [volumeFiles(api.world)[volume(api)], dataOf(api, database(api)).rows],
        [{ note: "good" }, ["good"]],
      );
      assert.equal(database(api).spec.plugins.length, 1);
      assert.deepEqual([api.all("replicationsources").length, api.all("scheduledbackups").length], [1, 1]);
    });
  });

  it("test each item, even if etcd or another item has no good backup", async () => {
    const drill = async (...words: string[]) =>
      (await runCommand(site, 1, "drill", "luna", ...words)).clusters[0].data
        .map((item: DrilledItem) => `${item.kind} ${"error" in item ? item.error : "ok"}`)
        .sort()
        .join();
    assert.equal(await drill("--item", "notes/files"), "volume ok");
    const bucket = new LabBucket(join(site.folder, ".orrery/lab"), ownBackupSettings.bucket);
    const keys = bucket.list("data/luna/volume").flatMap(({ key }) => (key.includes("/snapshots/") ? key : []));
    const snapshots = new Map(keys.map((key) => [key, bucket.read(key) ?? assert.fail(key)]));
    for (const key of keys) bucket.write(key, "");
    assert.match(await drill(), /^database ok,openbao ok,secret ok,volume .* has restored nothing/);
    for (const [key, content] of snapshots) bucket.write(key, content);
  });

  it("are covered for `status --strict`, until a PVC is neither backed up nor excluded", async () => {
    await runCommand(site, 0, "status", "luna", "--strict");
    const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    await byHand(site, "luna", async ({ api, settle }) => {
      api.apply({
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name: "more", namespace: "notes" },
        spec,
      });
      await settle();
    });
    const { stacks } = await runCommand(site, 1, "status", "luna", "--strict", "--wait");
    const [, ...answers] = stacks[0].warnings.find((text) => text.startsWith("no backup covers")).split(/\n\S.*/);
    const [saved, excluded] = answers.map((text) => parse(text).backup);
    assert.deepEqual([saved, excluded], [{ volumes: ["notes/files", "notes/more"] }, { exclude: ["notes/more"] }]);
    site.edit("luna", ({ backup }) => Object.assign(backup, excluded));
    await runCommand(site, 0, "status", "luna", "--strict");
  });

  it("fail `status --strict` with `backup: false`, until the stack file confirms it", async () => {
    const { backup } = parse(site.read("Pulumi.luna.yaml")).config["orrery:cluster"];
    site.edit("luna", (config) => Object.assign(config, { backup: false }));
    const { stacks } = await runCommand(site, 1, "status", "luna", "--strict");
    assert.match(stacks[0].warnings.join("\n"), /`backup: false` in .* turns off its backups/);
    site.edit("luna", (config) => Object.assign(config, { acceptRisks: { "no-backups": true } }));
    await runCommand(site, 0, "status", "luna", "--strict");
    site.edit("luna", (config) => delete Object.assign(config, { backup }).acceptRisks);
  });

  it("fail `backup` if a listed item is not deployed, or does not exist", async () => {
    const list = (...volumes: string[]) => site.edit("luna", ({ backup }) => Object.assign(backup, { volumes }));
    const errorOfBackup = async () => {
      const { code, stdout, stderr } = await runInLab(site.folder, ["backup", "luna"]);
      assert.equal(code, 1);
      assert.match(stdout, /backed up volume notes\/files/);
      return stderr;
    };
    list("notes/files", "notes/typo");
    assert.match(await errorOfBackup(), /volume notes\/typo: its entry in the setting backup is not deployed/);
    await site.succeed("up luna --only");
    assert.match(
      await errorOfBackup(),
      /volume notes\/typo: it does not exist; correct or remove its entry in backup.volumes/,
    );
    list("notes/files");
    await site.succeed("up luna --only");
    await runCommand(site, 0, "backup", "luna");
  });

  it("fail `drill` in a site that has no backups to test", async () => {
    const plain = new TestSite();
    const { code, stderr } = await runInLab(plain.folder, ["drill"]).finally(() => plain.remove());
    assert.deepEqual([code, /nothing was tested/.test(stderr)], [1, true]);
  });
});
