import assert from "node:assert/strict";
import { mock } from "node:test";
import { realProbes } from "../../../../../src/cli/doctor/probes.ts";
import { checkBucketKeys } from "../../../../../src/features/backups/cli/doctor/bucket-keys.ts";
import { accessPolicy } from "../../../../../src/features/backups/operations/access-policy.ts";
import { methodOf } from "../../../../../src/features/backups/operations/data/methods.ts";
import { dataAccess, dataOwner } from "../../../../../src/features/backups/operations/data/record.ts";
import type { DataContext } from "../../../../../src/features/backups/operations/data/types.ts";
import { downstreamFailure } from "../../../../../src/features/backups/resources/backup-hooks.ts";
import { Bucket } from "../../../../../src/operations/snapshots/bucket.ts";
import type { StoreAccess } from "../../../../../src/operations/snapshots/store.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { expectedSecrets } from "../../../../../src/program/plan/secrets.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

const backup = {
  endpoint: "https://s3.example.net",
  bucket: "backups",
  accessKeyId: "site",
  publicKey: "age16et99msd4fhtmxg9jq82gxazgrwqxh2tlj3drgrts0uelv8mld7sa5qtxc",
};
const volumes = ["shop/data"];

function siteWith(clusters: object, others: object = {}, service: object = {}, settings?: object) {
  const addons = { "cert-manager": true, "cluster-api-operator": true, "external-secrets": true, sveltos: true };
  const own = settings && { "talos-backup": { settings } };
  const sol = testCluster({
    addons: { ...addons, ...own },
    downstream: { proxmox: { url: "https://pve01.example.net:8006" }, clusters },
  });
  const files = { shared: testShared({ backup: { ...backup, ...service } }), clusters: { sol } };
  return { files: { ...files, clusters: { sol, ...others } }, plans: { sol: planCluster("sol", files) } };
}

async function findingsOf(site: ReturnType<typeof siteWith>, foreign?: string) {
  const probes = { ...realProbes, readableObject: async () => foreign };
  const results = await checkBucketKeys(site, { probes, secretOf: async () => "secret" });
  assert.ok(results.every(({ result }) => result === "warned"));
  return results.flatMap(({ findings }) => findings);
}

describe("the access key of a downstream cluster", () => {
  const own = { media: { id: 1, backup: { volumes, accessKeyId: "media" } } };

  it("has a policy for its data alone", () => {
    const text = JSON.stringify(accessPolicy("backups", "sol", "media"));
    assert.deepEqual(
      new Set(text.match(/(?<=:::)[^"]+/g)),
      new Set(["backups", "backups/data/sol/downstream/media", "backups/data/sol/downstream/media/*"]),
    );
  });

  it("finds the backups of each kind of data without a list of another folder", async () => {
    const context = { cluster: dataOwner("sol", "media"), password: "a" } as DataContext;
    const listed: string[] = [];
    const record = async (folder: string): Promise<never[]> => {
      listed.push(folder);
      return [];
    };
    const stubs = [mock.method(Bucket.prototype, "list", record), mock.method(Bucket.prototype, "folders", record)];
    try {
      for (const kind of ["volume", "database", "secret", "openbao"] as const) {
        const item = { kind, namespace: "shop", name: "shop" };
        await methodOf(item).list(item, context);
      }
    } finally {
      for (const stub of stubs) stub.mock.restore();
    }
    assert.deepEqual(
      new Set(listed.map((folder) => folder.split("/", 4).join("/"))),
      new Set(["data/sol/downstream/media"]),
    );
  });

  it("needs its own secret", () => {
    const keysOf = (clusters: object): string[] =>
      expectedSecrets(siteWith(clusters).plans.sol).flatMap(({ configKey }) => configKey.match(/^backup.*/) ?? []);
    assert.deepEqual(keysOf(own), ["backupSecretKey", "backupSecretKey-media"]);
    assert.deepEqual(keysOf({ media: { id: 1, backup: { volumes } } }), ["backupSecretKey"]);
  });

  it("is never replaced by the wider key", () => {
    const backups = siteWith(own).plans.sol.downstream?.clusters[0]?.backups ?? assert.fail();
    const wide = { accessKeyId: "site", secretAccessKey: "wide" } as StoreAccess;
    assert.deepEqual(dataAccess(wide, backups, "narrow"), { accessKeyId: "media", secretAccessKey: "narrow" });
    assert.throws(() => dataAccess(wide, backups, undefined), /secret of the access key media is not available/);
  });

  it("is named with its secret if the bucket refuses it", () => {
    const [refused, down] = [
      "cannot list s3://backups/data: InvalidAccessKeyId",
      "cannot list s3://backups/data: status 502",
    ];
    assert.match(
      downstreamFailure("media", own.media.backup, refused),
      /own access key media; .*backupSecretKey-media/,
    );
    assert.equal(downstreamFailure("media", own.media.backup, down), `cluster media: ${down}`);
    assert.equal(downstreamFailure("media", {}, refused), `cluster media: ${refused}`);
  });

  it("is not that of its add-on talos-backup, so the stack file must still name one", () => {
    const addons = { "talos-backup": { settings: { ...backup, accessKeyId: "media" } } };
    const decisionsOf = (media: object) => siteWith({ media }).plans.sol.decisions;
    assert.match(String(decisionsOf({ id: 1, addons, backup: { volumes } })?.[0]?.risk), /media gets the access key/);
    assert.equal(decisionsOf({ ...own.media, addons }), undefined);
  });

  describe("in doctor", () => {
    it("passes if it is narrow, or if the cluster gets none", async () => {
      assert.deepEqual(await findingsOf(siteWith({ ...own, dev: { id: 2 } })), []);
    });

    it("is named if it is the site's, with steps that keep the old key until the end", async () => {
      const [finding, ...others] = await findingsOf(siteWith({ media: { id: 1, backup: { volumes } } }));
      assert.deepEqual(others, []);
      assert.equal(
        finding?.message,
        "cluster sol/media gets the access key site, which can read and delete the backups of the whole site",
      );
      assert.match(
        finding.fix,
        /backup sol.media --policy.*media.backup.accessKeyId.*backupSecretKey-media.*up sol.*only then replace/,
      );
    });

    it("is named if two clusters have it", async () => {
      const found = await findingsOf(siteWith({ ...own, dev: { ...own.media, id: 2 } }));
      assert.deepEqual(
        found.map(({ message }) => message.split(" ").at(-1)),
        ["sol/dev", "sol/media"],
      );
      const [ofStack] = await findingsOf(siteWith(own, { luna: testCluster({ id: 102 }) }));
      assert.match(String(ofStack?.fix), /backup sol --policy.*addons.talos-backup.settings.accessKeyId/);
    });

    const b2 = { endpoint: "https://s3.us-west-004.backblazeb2.com", region: "us-west-004" };
    const [r2, garage] = [{ endpoint: "https://0a1b.r2.cloudflarestorage.com", region: "auto" }, { region: "garage" }];
    const ownBucket = { bucket: "backups-sol", accessKeyId: "sol" };

    it("advises a bucket for each stack on a service without policies, which ends the warning", async () => {
      const others = { luna: testCluster({ id: 102 }) };
      for (const service of [b2, r2, garage]) {
        const [finding] = await findingsOf(siteWith({ dev: { id: 2 } }, others, service));
        assert.match(
          String(finding?.fix),
          /^(Backblaze B2|Cloudflare R2|Garage) cannot .*another bucket.*settings\.bucket, addons.talos-backup.settings.accessKeyId/,
        );
        assert.doesNotMatch(String(finding?.fix), /polic/);
        assert.deepEqual(await findingsOf(siteWith({ dev: { id: 2 } }, others, service, ownBucket), "recovery/a"), []);
      }
      const [ofUnknown] = await findingsOf(siteWith({ dev: { id: 2 } }, others));
      assert.match(String(ofUnknown?.fix), /--policy.*without policies, use a bucket for each cluster/);
    });

    it("advises a prefix on Backblaze B2, also if the own key opens more", async () => {
      const wide = await findingsOf(siteWith({ media: { id: 1, backup: { volumes } } }, {}, b2));
      for (const { fix } of [...wide, ...(await findingsOf(siteWith(own, {}, b2), "recovery/a"))])
        assert.match(
          String(fix),
          /^create a key with the file name prefix data\/sol\/downstream\/media\/; .*accessKeyId/,
        );
      assert.equal(wide.length, 1);
      assert.deepEqual(await findingsOf(siteWith(own, {}, b2)), []);
    });

    it("says what is left on a service that only limits keys to buckets", async () => {
      const shared = { media: { id: 1, backup: { volumes } } };
      const [finding] = await findingsOf(siteWith(shared, {}, r2, ownBucket));
      assert.match(String(finding?.message), /gets the access key sol, which can read and delete the backups of sol$/);
      assert.match(String(finding?.fix), /^Cloudflare R2 cannot .*remove downstream.clusters.media.backup, which ends/);
      assert.deepEqual(await findingsOf(siteWith({ media: { id: 1 } }, {}, r2, ownBucket)), []);
    });

    it("is named if the server allows more than the policy", async () => {
      assert.deepEqual(
        (await findingsOf(siteWith(own), "recovery/a")).map(({ message }) => message),
        ["the access key media of cluster sol/media can also read s3://backups/recovery/a"],
      );
    });
  });
});
