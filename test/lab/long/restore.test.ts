import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { Store } from "../../../src/operations/snapshots/store.ts";
import { sha256 } from "../../../src/util/checksums.ts";
import { requireWithin } from "../../../src/util/wait.ts";
import { startWeed } from "../../support/s3.ts";
import { snapshotProblems } from "../days/backups.ts";
import { runCommand } from "../support/command-line.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { silent, TestSite } from "../support/site.ts";

describe("backup and restore in the lab", () => {
  const site = new TestSite();
  const key = join(site.folder, "backup-key.txt");
  let s3: Awaited<ReturnType<typeof startWeed>>;

  const orrery = (code: number, command: string, ...more: string[]) => runCommand(site, code, command, "luna", ...more);

  before(async () => {
    s3 = await startWeed(join(site.folder, "s3"), ["-s3", "-master.volumeSizeLimitMB=64", "-volume.max=30"]);
    const identity = await generateX25519Identity();
    writeFileSync(key, identity);
    const store = { endpoint: s3.endpoint, bucket: "backups", accessKeyId: "test" };
    const settings = { ...store, publicKey: await identityToRecipient(identity) };
    site.edit("luna", (config) => {
      const addons = { cilium: true, "talos-backup": { settings } };
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons });
    });
    await site.succeed("up luna");
    // The lab has generated the secret key.
    const access = JSON.parse(site.read(".orrery/lab/luna/backup-store.json"));
    const user = `-user=luna -access_key=test -secret_key=${access.secretAccessKey} -actions=Read,Write,List`;
    const input = `s3.bucket.create -name backups\ns3.configure ${user} -apply\n`;
    execFileSync("weed", ["shell", `-master=${s3.env.BUCKETS_MASTER}`], { env: s3.env, input, stdio: "pipe" });
    await requireWithin(60, async () => void (await new Store(access).list()));
  });
  after(async () => {
    await s3?.stop();
    site.remove();
  });

  it("puts the snapshot before an upgrade into the bucket, whose age `status` shows", async () => {
    const status = async () => (await site.succeed("status luna")).luna ?? assert.fail();
    assert.match(
      (await status()).warnings.join("\n"),
      /^s3:\/\/backups\/etcd\/luna\/ has no etcd snapshot; `.* backup luna\b.*` takes one, or reports why it cannot$/,
    );
    site.edit("shared", ({ releases }) => Object.assign(Object(releases).stable, { kubernetes: "1.35.13" }));
    await site.succeed("up luna");
    const { summary, warnings } = await status();
    assert.deepEqual(warnings, []);
    assert.ok(summary?.kind === "cluster");
    assert.match(summary.backup?.newest?.name ?? "", /^luna-.*1\.35\.1.*\.snap\.age$/);
  });

  it("returns a cluster with its Secrets after all VMs of Proxmox VE are lost", async () => {
    // Errors in other stack files prevent none of the commands.
    const others = { sol: "config: [\n", terra: "config: { orrery:cluster: { id: 103, relaese: stable } }\n" };
    const otherFile = (stack: string) => join(site.folder, `Pulumi.${stack}.yaml`);
    for (const [stack, text] of Object.entries(others)) writeFileSync(otherFile(stack), text);
    const snapshot = (await orrery(0, "backup")).snapshot.replace("s3://backups/etcd/luna/", "");
    assert.match(JSON.stringify(site.world().parts.kubernetes), /Job\.batch\/talos-backup\/talos-backup-test-/);
    const latest = ["--from", "latest", "--key", key];
    assert.match((await orrery(1, "restore", ...latest)).error, /etcd has a quorum/);
    // As in the nightly workflow.
    const [{ cluster, kinds }] = (await runCommand(site, 0, "drill", "--key", key)).clusters;
    assert.equal(cluster, "luna");
    assert.ok(kinds.namespaces > 0);
    for (const stack of Object.keys(others)) rmSync(otherFile(stack));

    const up = async () => (await site.run("up luna --only", silent, { skipUpToDate: true })).stacks;
    await up();
    assert.equal((await up())[0]?.upToDate, true);
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01", "lunawk01"], "delete"));
    // An add-on that waits for its deployment must not end the run before the nodes are ready for the snapshot.
    site.edit("luna", ({ addons }) => Object.assign(addons, { reloader: true }));
    const mark = site.mark();
    const stacks = await up();
    assert.match(JSON.stringify(stacks[0]?.failure ?? stacks), /has lost its data/);
    const configured = site.recordsSince(mark, "node.install").map(({ subject }) => subject);
    assert.deepEqual(configured, ["lunacp01", "lunawk01"]);
    assert.deepEqual(await orrery(0, "restore", ...latest), { ok: true, cluster: "luna", snapshot });
    assert.match(JSON.stringify(site.world().parts.kubernetes), /talos-backup\/backup-store/);
    const { luna } = await site.succeed("up luna --only --refresh");
    assert.ok(luna?.summary?.kind === "cluster");
    assert.deepEqual(
      luna.summary.nodes.map(({ state }) => state),
      ["ready", "ready"],
    );
  });

  it("restores the file from before the upgrade, which only the stack's password decrypts", async () => {
    const [name = assert.fail()] = readdirSync(join(site.folder, ".orrery/lab/snapshots"));
    const file = join(site.folder, ".orrery/lab/snapshots", name);
    const decrypted = (PASSWORD: unknown) =>
      spawnSync("openssl", ["enc", "-d", "-aes-256-cbc", "-pbkdf2", "-pass", "env:PASSWORD", "-in", file], {
        env: { ...process.env, PASSWORD: String(PASSWORD) },
      }).stdout.includes("bootstrap-token");
    assert.equal(decrypted(sha256("snapshot undefined")), false);
    await site.withEngine("luna", async (stack) => assert.ok(decrypted((await stack.outputs()).snapshotPassword)));

    await withLab(site, ({ env }) => stopVms(env, ["lunacp01"], "delete"));
    // As in a drill, without a control plane.
    assert.deepEqual(await snapshotProblems(site, "luna"), []);
    const [lost] = (await site.run("up luna --only")).stacks;
    assert.equal(lost?.failure?.next, "npx orrery restore luna --from <snapshot>");
    assert.equal((await orrery(0, "restore", "--from", name)).snapshot, name);
    // After an `up`, an interrupted restore cannot continue.
    const record = join(site.folder, ".orrery/lab/luna/restoring");
    writeFileSync(record, '{"checksum":"","workers":[]}');
    await site.succeed("up luna --only --refresh");
    assert.equal(existsSync(record), false);
  });

  it("starts a control plane that is off with `up --refresh`, and then refreshes the add-ons", async () => {
    const secrets = () =>
      Object.values(site.world().parts.kubernetes?.clusters ?? {}).map(({ objects }) => secret in objects);
    const secret = "Secret./talos-backup/backup-store";
    site.changeWorld(({ parts }) => {
      for (const { objects } of Object.values(parts.kubernetes?.clusters ?? {})) delete objects[secret];
    });
    // The scheduled job cannot start without the Secret.
    assert.match((await orrery(1, "backup")).error, /^the scheduled backups do not work: .* is saved as s3:/);
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01"]));
    const { luna } = await site.succeed("up luna --only --refresh", silent, true);
    assert.deepEqual(
      luna?.changes.map(({ operation, urn }) => `${operation} ${urn.split("::").at(-1)}`),
      ["update lunacp01", "create luna-secret-talos-backup-backup-store"],
    );
    assert.deepEqual(secrets(), [true]);
  });
});
