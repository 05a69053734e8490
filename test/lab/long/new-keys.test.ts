import assert from "node:assert/strict";
import { appendFileSync, globSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { Decrypter } from "age-encryption";
import { planLines, type Recovery, resultLines } from "../../../src/features/backups/cli/recover/outcome.ts";
import type { RecoverRequest } from "../../../src/features/backups/cli/recover/session.ts";
import { timestamp } from "../../../src/lab/world/clock.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { git } from "../../support/dated-git.ts";
import { byHand } from "../support/by-hand.ts";
import { recover } from "../support/checked-runs.ts";
import { addBucket, loseEverything } from "../support/recovery-site.ts";
import { deployShop, readShop, writeShop } from "../support/shop-site.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("recover --new-keys", function () {
  this.timeout(900_000);
  const site = new TestSite();
  const discard = ["shop/cache"];
  let key: string;
  let firstTime: string;
  let first: Record<string, unknown>;

  function run(request: Partial<RecoverRequest>, ...faults: FaultRule[]): Promise<Recovery> {
    const terminal = { options: { display: () => silent, stop: neverStopped, faults }, log() {} };
    const own = { lab: true, json: true, folder: site.folder, clusters: ["luna"], key, newKeys: true };
    return recover({ ...own, ...request }, terminal, async () => true);
  }
  const textOf = (result: Recovery): string => [...planLines(result), ...resultLines(result)].join("\n");
  const authority = (): string => /ca: (\S+)/.exec(site.read(".orrery/lab/luna/talosconfig"))?.[1] ?? assert.fail();
  const savedObjects = (): string[] => globSync(join(site.folder, ".orrery/lab/buckets/backups/data/**/*.json.age"));
  async function outputs(): Promise<Record<string, unknown>> {
    let found = {};
    await site.withEngine("luna", async (stack) => {
      found = await stack.outputs();
    });
    return found;
  }

  before(async () => {
    key = await deployShop(site);
    await writeShop(site, "first");
    first = await outputs();
  });
  after(() => site.remove());

  it("does not deploy an older checkout, unless it only recovers", async () => {
    for (const line of ["init -b main", "add Pulumi.*.yaml", "commit -m first"]) git(site.folder, line);
    appendFileSync(join(site.folder, "Pulumi.shared.yaml"), "# a change\n");
    git(site.folder, "commit -am second");
    try {
      await site.succeed("up shared");
      git(site.folder, "checkout HEAD~1");
      await assert.rejects(run({ discard }), /stack shared was deployed from .* behind it/);
      assert.ok((await run({ newKeys: false })).ok);
    } finally {
      rmSync(join(site.folder, ".git"), { recursive: true });
    }
  });

  it("deletes nothing while data has no backup, or its backup fails", async () => {
    const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name: "cache", namespace: "shop" } };
    await byHand(site, "luna", ({ api }) => api.apply({ ...claim, spec: {} }));
    assert.match(textOf(await run({})), /would lose volume shop\/cache; .* add --discard shop\/cache/);
    const fault = { provider: "kubectl", argument: "replicationdestination", kind: "error" } as const;
    assert.match(textOf(await run({ discard }, fault)), /nothing was deleted; .* add --discard shop\/files/);
    assert.deepEqual(site.recordsSince(0, "vm.delete"), []);
  });

  it("rebuilds a running cluster with its data, and creates keys once although it is interrupted", async () => {
    const [old, before] = [authority(), savedObjects()];
    assert.equal((await run({ discard }, { operation: "DELETE /nodes/{node}/qemu/{vmid}", kind: "error" })).ok, false);
    await assert.rejects(site.succeed("up luna --only"), /is getting new keys/);
    firstTime = timestamp(site.world().nowMs);
    assert.equal((await run({ discard }, { operation: "create", token: "Secrets", kind: "error" })).ok, false);
    assert.equal((await run({ discard }, { operation: "create", token: "Kubeconfig", kind: "error" })).ok, false);
    const result = await run({ discard });
    assert.ok(result.ok, textOf(result));
    assert.match(textOf(result), /recovered with new keys\n {2}restored /);

    assert.deepEqual(await readShop(site), { volume: "first", database: "first" });
    assert.notEqual(authority(), old);
    assert.equal(site.recordsSince(0, "vm.delete").length, 1);
    assert.deepEqual((await outputs()).earlierBackupPasswords, [first.backupPassword]);
    const added = savedObjects().filter((file) => !before.includes(file));
    assert.ok(added.length >= 2);
    const decrypter = new Decrypter();
    decrypter.addPassphrase(String(first.backupPassword));
    for (const file of added) await assert.rejects(decrypter.decrypt(readFileSync(file)));
  });

  it("renews the keys after a total loss, and still opens the backups of the first cluster", async () => {
    const second = await outputs();
    await loseEverything(site);
    const result = await run({ at: firstTime });
    assert.ok(result.ok, textOf(result));
    assert.deepEqual(await readShop(site), { volume: "first", database: "first" });
    assert.deepEqual((await outputs()).earlierBackupPasswords, [first.backupPassword, second.backupPassword]);
    assert.equal((await site.succeed("preview luna --only")).luna?.result, "unchanged");
  });
});

describe("recover --new-keys on bare metal", function () {
  this.timeout(600_000);
  const site = TestSite.onBareMetal();
  after(() => site.remove());

  it("only resets a machine that it finds again, and installs it with new keys", async () => {
    const machine = { name: "one", role: "controlplane", suffix: 11, macAddress: "02:00:00:00:00:11" };
    const setMachine = (more: object): void =>
      site.edit("home", (config) => {
        const metal = [{ ...machine, installDisk: "/dev/sda", releaseExtensions: false, ...more }];
        Object.assign(config, { addons: {}, metal });
      });
    const request = { lab: true, json: true, folder: site.folder, clusters: ["home"], key: await addBucket(site) };
    const terminal = { options: { display: () => silent, stop: neverStopped }, log() {} };
    const run = async () =>
      resultLines(await recover({ ...request, newKeys: true }, terminal, async () => true)).join();
    const authority = () => /ca: \S+/.exec(site.read(".orrery/lab/home/talosconfig"))?.[0];
    setMachine({});
    await site.succeed("up home");
    const old = authority();
    assert.match(await run(), /one cannot be reset: .* set `maintenanceAddress`/);
    setMachine({ maintenanceAddress: "10.0.60.11" });
    assert.match(await run(), /home: recovered with new keys/);
    assert.equal(site.recordsSince(0, "node.reset").length, 1);
    assert.notEqual(authority(), old);
  });
});
