import assert from "node:assert/strict";
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { withSite } from "../../../src/cli/context/with-site.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { withOutputs } from "../../../src/features/backups/cli/recover/prune-state.ts";
import { findExposures } from "../../../src/features/backups/cli/recovery-file/exposure.ts";
import { openRecoveryFile } from "../../../src/features/backups/cli/recovery-file/open.ts";
import { saveRecoveryFile } from "../../../src/features/backups/cli/recovery-file.ts";
import { oneNodeSite } from "../support/common-sites.ts";
import { addBucket } from "../support/recovery-site.ts";
import { TestSite } from "../support/site.ts";

describe("the backup key of one of two clusters", function () {
  this.timeout(600_000);
  const site = oneNodeSite();
  const place = { lab: true, folder: site.folder };
  const bucket = { endpoint: "https://s3.example.net", bucket: "development", accessKeyId: "orrery", publicKey: "" };
  const files = (pattern = "development/recovery/*/*"): string[] =>
    globSync(join(site.folder, ".orrery/lab/buckets", pattern));
  const setBucket = (stack: string, settings?: object): void =>
    site.edit(stack, (config) => {
      const addons = settings ? { "talos-backup": { settings } } : {};
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons });
    });
  const refusal = /gets no recovery file, because its key would also open (luna|terra); set backup in orrery:shared/;
  let key: string;

  before(async () => {
    key = await generateX25519Identity();
    bucket.publicKey = await identityToRecipient(key);
    await site.deploy("luna");
    site.addStack("terra");
    setBucket("terra", bucket);
  });
  after(() => site.remove());

  it("encrypts no recovery file, in its bucket or in a folder", async () => {
    await assert.rejects(saveRecoveryFile(place), refusal);
    await assert.rejects(saveRecoveryFile({ ...place, to: site.folder }), /--to requires --public-key/);
    setBucket("luna", { ...bucket, bucket: "staging" });
    await assert.rejects(saveRecoveryFile(place), refusal);
    assert.deepEqual(files("*/recovery/*/*"), []);
  });

  it("does not cover a deployed cluster without a stack file", async () => {
    const [path, text] = [join(site.folder, "Pulumi.luna.yaml"), site.read("Pulumi.luna.yaml")];
    rmSync(path);
    await assert.rejects(saveRecoveryFile(place), refusal).finally(() => writeFileSync(path, text));
  });

  it("covers a cluster that names the same bucket and key", async () => {
    setBucket("luna", bucket);
    assert.match((await saveRecoveryFile(place)) ?? "", /^s3:\/\/development\//);
    await saveRecoveryFile({ ...place, to: site.folder });
    assert.deepEqual(await withSite(place, findExposures), []);
  });

  it("still opens an earlier file, about which status warns", async () => {
    setBucket("luna");
    const source = { from: "latest", cwd: site.folder, identities: [key] };
    const { stacks, warnings } = await withSite(place, (engine) => openRecoveryFile(engine, source));
    assert.ok(stacks.luna?.talosconfig);
    assert.match(warnings.join(), /can be outdated/);
    const text = renderOutcome(await site.run("status luna"), site.folder).replace(/\s+/g, " ");
    assert.match(text, /s3:\/\/development\/recovery\/.* admin credentials.* delete these files.* the CAs of luna/);
    await assert.rejects(saveRecoveryFile({ ...place, to: site.folder }), /--to requires --public-key/);
  });

  it("has a warning until those files are deleted, which spares the site's files in the same bucket", async () => {
    await addBucket(site);
    site.edit("shared", ({ backup }) => Object.assign(Object(backup), { bucket: "development" }));
    await saveRecoveryFile(place);
    const [exposure] = await withSite(place, findExposures);
    for (const file of files(/s3:\/\/(\S+)/.exec(exposure?.message ?? "")?.[1] ?? assert.fail())) rmSync(file);
    assert.equal(files().length, 2);
    assert.deepEqual(await withSite(place, findExposures), []);
  });
});

describe("a retired backup key", function () {
  this.timeout(600_000);
  const site = new TestSite();
  const place = { lab: true, folder: site.folder };
  const setBackup = (settings: object): void =>
    site.edit("shared", ({ backup }) => Object.assign(Object(backup), settings));
  const open = (identity: string) =>
    withSite(place, (engine) => openRecoveryFile(engine, { from: "latest", cwd: site.folder, identities: [identity] }));
  after(() => site.remove());

  it("opens nothing that an old checkout saves, and is only deployed again on request", async () => {
    const old = readFileSync(await addBucket(site), "utf8");
    const keys = [await generateX25519Identity(), await generateX25519Identity()];
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons: {} }));
    await site.deploy("luna");
    // Version 1.2 had no such output.
    await site.withEngine("shared", async ({ state }) => {
      await state.edit((now) => withOutputs(now, ({ publicKeys: _, ...others }) => others));
    });
    const publicKey = await Promise.all(keys.map(identityToRecipient));
    setBackup({ publicKey });
    await site.succeed("up luna");

    setBackup({ publicKey: await identityToRecipient(old) });
    await saveRecoveryFile(place);
    for (const line of ["up shared", "up luna --only"])
      await assert.rejects(site.succeed(line), /publicKey has the retired key age1/);
    await assert.rejects(open(old), /encrypted for another key/);
    for (const key of keys) await open(key);

    setBackup({ allowRetiredKeys: true });
    await site.succeed("up shared");
    await open(old);
    setBackup({ publicKey, allowRetiredKeys: undefined });
    await assert.rejects(site.succeed("up shared"), /publicKey has the retired key age1/);
  });
});
