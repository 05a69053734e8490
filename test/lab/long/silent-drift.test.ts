/** `drift` tells Orrery's own work on data from the same change by another tool. */
import assert from "node:assert/strict";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { deployShop, readShop, writeShop } from "../support/shop-site.ts";
import { TestSite } from "../support/site.ts";

describe("the drift of data with backups", function () {
  this.timeout(900_000);
  const site = new TestSite();
  const run = (line: string, code = 0) => runCommand(site, code, ...line.split(" "));
  const setStartEmpty = (startEmpty?: string[]) =>
    site.edit("luna", ({ backup }) => Object.assign(backup, { startEmpty }));

  before(async () => {
    await deployShop(site, { wk: { count: 1 } });
    await writeShop(site, "saved");
    await run("backup luna");
  });
  after(() => site.remove());

  it("is none after the restore of a lost volume and a lost database", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["lunawk01"], "delete"));
    await site.succeed("up luna --only --refresh");
    await run("restore luna --volume shop/files --at latest --yes");
    await run("restore luna --database shop/orders --at latest --yes");
    assert.deepEqual(await readShop(site), { volume: "saved", database: "saved" });
    assert.deepEqual((await run("drift luna --strict")).drift, []);
  });

  it("is none after `up` has enlarged a volume, which leaves a remaining step", async () => {
    site.edit("luna", ({ addons }) => {
      addons.shop.manifests[0].spec.resources.requests.storage = "2Gi";
    });
    await site.succeed("up luna --only");
    const { remaining } = await run("drift luna");
    assert.match(String(remaining), /luna: volume shop\/files was resized from 1Gi to 2Gi; .* up luna --refresh/);
  });

  it("is a PVC that came back empty, even with the annotations of the restored one", async () => {
    await byHand(site, "luna", async ({ api, settle }) => {
      const { apiVersion, kind, metadata, spec } =
        api.get("v1", "PersistentVolumeClaim", "files", "shop") ?? assert.fail();
      const { name, namespace, labels, annotations } = metadata;
      api.delete(apiVersion, kind, name, namespace);
      await settle();
      const copied = Object.fromEntries(Object.entries(annotations).filter(([key]) => !key.includes("kubernetes.io/")));
      const unbound = { ...spec, volumeName: undefined };
      api.create({ apiVersion, kind, metadata: { name, namespace, labels, annotations: copied }, spec: unbound });
      await settle();
    });
    await site.succeed("up luna --only");
    const { drift, undeployed } = await run("drift luna --allow-undeployed", 3);
    assert.equal(undeployed, undefined);
    assert.match(
      drift.join("\n"),
      /^luna: volume shop\/files was deleted and created again without a restore; .* restore luna --volume shop\/files --at latest[^\n]*$/,
    );
  });

  it("is none once `startEmpty` has accepted that PVC", async () => {
    for (const startEmpty of [["shop/files"], undefined]) {
      setStartEmpty(startEmpty);
      await site.succeed("up luna --only");
    }
    assert.deepEqual((await run("drift luna")).drift, []);
  });

  it("names the repair of a node, and its command ends it", async () => {
    await byHand(site, "luna", ({ shell }) => shell("kubectl annotate node lunawk01 orrery/catching-up=true"));
    const { drift } = await run("drift luna", 3);
    assert.match(drift.join("\n"), /^luna: lunawk01 has not finished its upgrade, .*; run `.* up luna --refresh .*`$/);
    await site.succeed("up luna --only --refresh");
    assert.deepEqual((await run("drift luna")).drift, []);
  });
});
