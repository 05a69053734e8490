/** `recover` on a day on which Git, the bucket and the hardware differ from what was deployed. */
import assert from "node:assert/strict";
import { existsSync, renameSync } from "node:fs";
import { join } from "node:path";
import { type Recovery, resultLines } from "../../../src/features/backups/cli/recover/outcome.ts";
import type { RecoverRequest } from "../../../src/features/backups/cli/recover/session.ts";
import { timestamp } from "../../../src/lab/world/clock.ts";
import { byHand } from "../support/by-hand.ts";
import { recover } from "../support/checked-runs.ts";
import { runCommand } from "../support/command-line.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { loseEverything } from "../support/recovery-site.ts";
import { deployShop, readShop, shopAddon, writeShop } from "../support/shop-site.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("recover, with other stack files than the deployed ones", function () {
  this.timeout(1_500_000);
  const site = new TestSite();
  const buckets = join(site.folder, ".orrery/lab/buckets");
  const lines: string[] = [];
  let key: string;
  let firstTime: string;

  async function run(request: Partial<RecoverRequest> = {}, options: object = {}): Promise<Recovery> {
    const terminal = {
      options: { display: () => silent, stop: neverStopped, ...options },
      log: lines.push.bind(lines),
    };
    const own = { lab: true, json: true, folder: site.folder, clusters: [], key, ...request };
    const result = await recover(own, terminal, async () => true);
    lines.push(...resultLines(result));
    return result;
  }

  function moveBucket(from: string, to: string): void {
    renameSync(join(buckets, from), join(buckets, to));
    site.edit("shared", (config) =>
      Object.assign(config, {
        backup: { ...(config.backup as object), endpoint: `https://${to}.example.net`, bucket: to },
      }),
    );
  }

  const greet = (greeting: string): void =>
    site.edit("luna", (config) => Object.assign(config.addons as object, { shop: shopAddon(greeting) }));

  before(async () => {
    key = await deployShop(site, { wk: { count: 2 } });
    await writeShop(site, "first");
    await runCommand(site, 0, "backup", "luna");
  });
  after(() => site.remove());

  it("restores etcd from a copy of the bucket, and the volume of the lost worker", async () => {
    let [lost, volume] = ["", ""];
    await byHand(site, "luna", async ({ api }) => {
      volume = api.get("v1", "PersistentVolumeClaim", "files", "shop")?.spec.volumeName;
      const isFirst = JSON.stringify(api.get("v1", "PersistentVolume", volume)?.spec).includes("lunawk01");
      lost = isFirst ? "lunawk01" : "lunawk02";
    });
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01", lost], "delete"));
    moveBucket("backups", "copy");
    greet("changed");

    const { ok, clusters } = await run();
    assert.ok(ok, lines.join("\n"));
    assert.match(lines.join("\n"), /restore volume shop\/files from its backup of \S+, \d+ \w+ old/);
    assert.ok(clusters[0]?.restored?.some(({ item }) => item === "volume shop/files"));
    assert.deepEqual(await readShop(site), { volume: "first", database: "first" });
    assert.equal(existsSync(join(buckets, "backups")), false);
  });

  it("says in its plan that the bucket has lost the backups", async () => {
    await byHand(site, "luna", async ({ api }) => {
      firstTime = timestamp(api.world.clock.nowMs);
    });
    await site.pass(60);
    await writeShop(site, "damaged");
    await runCommand(site, 0, "backup", "luna");
    await loseEverything(site);
    renameSync(join(buckets, "copy/data"), join(buckets, "data"));
    const { missing = [] } = (await run({ dryRun: true })).clusters[0]?.planned ?? {};
    renameSync(join(buckets, "data"), join(buckets, "copy/data"));
    assert.match(
      JSON.stringify(missing),
      /shop\/files","reason":"it had a backup, but the bucket has none[^}]*"isFailure"/,
    );
  });

  it("builds a smaller cluster with earlier data, and keeps the deployed files after a failed attempt", async () => {
    moveBucket("copy", "third");
    greet("undeployed");
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 1 } } }));
    const failed = await run({ at: firstTime }, { faults: [{ kind: "error", operation: "create", token: "helm.sh" }] });
    assert.equal(failed.ok, false, lines.join("\n"));

    const { ok, clusters } = await run();
    assert.ok(ok && clusters[0]?.isComplete, lines.join("\n"));
    assert.deepEqual(await readShop(site), { volume: "first", database: "first" });
    assert.match(site.read(".orrery/lab/recovered/Pulumi.luna.yaml"), /greeting: changed/);
    assert.match(site.read(".orrery/lab/recovered/Pulumi.shared.yaml"), /bucket: copy/);
    await byHand(site, "luna", async ({ api }) => assert.equal(api.all("nodes").length, 2));
  });
});
