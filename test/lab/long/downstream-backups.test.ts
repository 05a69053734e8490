import assert from "node:assert/strict";
import { cpSync, globSync, mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { newestDefaults } from "../../../src/config/defaults.ts";
import type { Recovery } from "../../../src/features/backups/cli/recover/outcome.ts";
import { writeRecord } from "../../../src/features/backups/cli/recovery-file/records.ts";
import { renderStack } from "../../../src/features/gitops/cli/render/render-stack.ts";
import { sha256 } from "../../../src/util/checksums.ts";
import { runCommand } from "../support/command-line.ts";
import { addBucket, loseEverything } from "../support/recovery-site.ts";
import { TestRepository } from "../support/repository.ts";
import { TestSite } from "../support/site.ts";
import { expecting } from "../support/unexpected-output.ts";

const claim = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "files", namespace: "default" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
};

const digestOf = (text: string): string => `sha256:${sha256(btoa(text))}`;

describe("backups of a downstream cluster that Git manages", function () {
  this.timeout(900_000);
  const site = new TestSite(["shared", "sol"]);
  const to = join(site.folder, "checkout");
  after(() => site.remove());

  const find = (id: string) =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {}).flatMap(({ objects }) => objects[id] ?? [])[0] ??
    assert.fail(`no ${id}`);
  const volume = (): string => find("PersistentVolumeClaim./default/files").spec.volumeName;
  const files = () => site.world().parts.volumeFiles?.[volume()];
  function write(content: Record<string, string>): void {
    const name = volume();
    site.changeWorld(({ parts }) => {
      parts.volumeFiles = { ...parts.volumeFiles, [name]: content };
    });
  }
  let key: string;
  const [database, claimed] = ["database powerdns/powerdns-database of media", "volume default/files of media"];

  it("start with the first up after the commit", async () => {
    key = await addBucket(site);
    // `render` reads no state, so only the release can tell it the defaults.
    site.edit("shared", ({ releases }) => {
      for (const release of Object.values(releases)) release.defaults = newestDefaults;
    });
    site.edit("sol", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, overrides: {} });
      config.addons = {
        argocd: { settings: { repository: { url: TestRepository.url } } },
        "cert-manager": true,
        "cluster-api-operator": true,
        "external-secrets": true,
        sveltos: true,
      };
      config.downstream = {
        delivery: "git",
        takesOver: true,
        apps: "push",
        proxmox: { url: "https://pve01.example.net:8006" },
        domain: "example.net",
        addons: {
          openebs: { settings: { defaultClass: true } },
          "cert-manager": true,
          "cloudnative-pg": true,
          powerdns: true,
        },
        clusters: {
          media: {
            id: 1,
            workers: 1,
            bootTimeoutSeconds: 120,
            backup: { volumes: ["default/files"], accessKeyId: "orrery" },
          },
        },
      };
    });
    const git = new TestRepository(join(site.folder, ".orrery/lab/repositories"));
    assert.match(String((await site.succeed("up sol")).sol?.warnings), /the keys of cluster media have no backup yet/);
    cpSync(join(site.folder, ".orrery/lab/work/vendor/images"), join(site.folder, "vendor/images"), {
      recursive: true,
    });
    mkdirSync(join(to, "clusters/media/apps"), { recursive: true });
    writeFileSync(join(to, "clusters/media/apps/files.yaml"), JSON.stringify(claim));
    renderStack({ verb: "render", stack: "sol", to, json: false }, site.folder);
    git.pushFolder(to);
    for (const seconds of [130, 1200, 600]) {
      await site.pass(seconds);
      await expecting(/cluster media: .* API does not answer/, () => site.succeed("status sol"));
    }
    const { sol } = await site.succeed("up sol --only");
    assert.deepEqual(sol?.warnings, []);
    assert.ok(find("CronJob.batch/talos-backup/etcd-media"));
    assert.ok(find("ReplicationSource.volsync.backube/default/orrery-backup-files"));
  });

  /** Returns the access keys that the Secrets of the downstream cluster have. The lab only stores their digests. */
  function keysInMedia(): { id: string; secret: string }[] {
    const clusters = Object.entries(site.world().parts.kubernetes?.clusters ?? {});
    const [, { objects }] = clusters.find(([name]) => name.endsWith("media")) ?? assert.fail();
    return Object.values(objects).flatMap(({ kind, data }) =>
      kind === "Secret" && data?.AWS_ACCESS_KEY_ID
        ? { id: data.AWS_ACCESS_KEY_ID, secret: data.AWS_SECRET_ACCESS_KEY }
        : [],
    );
  }
  let siteSecret: string;
  function assertOwnKey(): void {
    const keys = keysInMedia();
    assert.ok(keys.length >= 2, "the volume and the database have a key");
    assert.deepEqual(new Set(keys.map(({ id }) => id)), new Set([digestOf("media")]));
    assert.ok(keys.every(({ secret }) => secret && secret !== siteSecret));
  }

  it("move from the site's access key to its own", async () => {
    assert.deepEqual(new Set(keysInMedia().map(({ id }) => id)), new Set([digestOf("orrery")]));
    siteSecret = keysInMedia()[0]?.secret ?? assert.fail();
    site.edit("sol", (config) => {
      const media = config.downstream?.clusters?.media ?? assert.fail();
      media.backup = { volumes: ["default/files"], accessKeyId: "media" };
    });
    assert.deepEqual((await site.succeed("up sol --only")).sol?.warnings, []);
    assertOwnKey();
  });

  it("are taken and restored by its name", async () => {
    write({ a: "saved" });
    const { snapshot } = await runCommand(site, 0, "backup", "media");
    assert.match(snapshot, /\/etcd\/sol\/downstream\/media\//);
    write({ a: "damaged" });
    await runCommand(site, 0, "restore", "media", "--volume", "default/files", "--at", "latest", "--yes");
    assert.deepEqual(files(), { a: "saved" });
    await runCommand(site, 0, "drill", "media", "--key", key);
    await runCommand(site, 0, "backup", "sol");
    const { clusters } = await runCommand(site, 0, "drill", "--key", key);
    assert.deepEqual(
      clusters.map(({ cluster }) => cluster),
      ["sol", "sol/media"],
    );
    assertOwnKey();
  });

  it("move to a bucket of the management cluster, as doctor advises for a service without policies", async () => {
    const settings = { bucket: "backups-sol", accessKeyId: "sol" };
    site.edit("sol", (config) => Object.assign(config.addons ?? {}, { "talos-backup": { settings } }));
    await site.succeed("up sol --only");
    for (const cluster of ["sol", "media"])
      assert.match((await runCommand(site, 0, "backup", cluster)).snapshot, /^s3:\/\/backups-sol\//);
    const stored = globSync("**/backups-sol/data/sol/downstream/media/*", {
      cwd: join(site.folder, ".orrery/lab/buckets"),
    });
    assert.deepEqual(
      stored
        .map((path) => basename(path))
        .filter((kind) => kind !== "secret")
        .sort(),
      ["database", "volume"],
    );
    assertOwnKey();
  });

  it("bring it back with its keys, its files and its database", async () => {
    const authority = find("Secret./media/media-ca").data;
    const ownAuthority = "secret cert-manager/cluster-ca";
    await loseEverything(site);
    const { clusters }: Recovery = await runCommand(site, 0, "recover", "--key", key);
    const reports = clusters[0]?.warnings.flatMap((text) => /(.*) from its backup of /.exec(text)?.[1] ?? []).sort();
    assert.deepEqual(reports, [
      "cluster media: database powerdns/powerdns-database was restored",
      "cluster media: volume default/files was restored",
      `${ownAuthority} was restored`,
    ]);
    assert.deepEqual([find("Secret./media/media-ca").data, files()], [authority, { a: "saved" }]);
    assert.deepEqual(clusters[0]?.restored?.map(({ item }) => item).sort(), [database, ownAuthority, claimed]);
    assertOwnKey();
  });

  it("only count as restored if the cluster has them", async () => {
    site.changeWorld(({ parts }) => {
      for (const { objects } of Object.values(parts.kubernetes?.clusters ?? {}))
        delete objects["PersistentVolumeClaim./default/files"]?.metadata.annotations?.["orrery/restored-from"];
    });
    const ofTenant = "volume default/files of tenant";
    const restored = [database, claimed, ofTenant].map((item) => ({ item, time: "2026-01-01T00:00:00Z" }));
    writeRecord(foldersOf(site.folder, true), "sol", "recovered", { restored, missing: [] });
    const [sol] = ((await runCommand(site, 1, "recover", "--key", key)) as Recovery).clusters;
    assert.deepEqual(sol?.restored, restored.slice(0, 1));
    assert.match(JSON.stringify(sol?.missing), /of tenant".*does not exist yet.*files of media".*was not restored/);
  });
});
