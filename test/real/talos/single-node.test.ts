/** The shortest test of a reboot and a reset. Two cores can emulate its only node. */
import assert from "node:assert/strict";
import { driver } from "./support/driver.ts";
import { deployForSuite, inMaintenance, realCluster } from "./support/suite.ts";

const cluster = await realCluster({ controlPlanes: { count: 1 }, workers: {} });
const node = "lunacp01";

(cluster.driver.canReboot ? describe : describe.skip)("a single node on real Talos", () => {
  deployForSuite(cluster);

  it("has the installer with the digest of its registry", async () => {
    await cluster.assertComplete();
    const configuration = await cluster.configurationOf(node);
    const [, installer = "", digest] =
      configuration.match(/(\S+installer\S+)@(sha256:\w+)/) ?? assert.fail("no digest");
    assert.equal(digest, await driver("digest", installer));
  });

  it("keeps its data in a reboot", async () => {
    await cluster.createSecret("before");
    const before = await cluster.bootOf(node);
    const { ok, error } = await cluster.dataCenter.command(`reboot luna ${node}`);
    assert.ok(ok, error);
    assert.notEqual(await cluster.bootOf(node), before);
    await cluster.assertComplete();
    assert.deepEqual(await cluster.secrets(), ["before"]);
  });

  it("returns to maintenance mode after a reset, and is not bootstrapped again", async () => {
    await cluster.reset(node);
    await inMaintenance(cluster, node);
    assert.match(await cluster.fail("up luna --only --refresh"), /has lost its data/);
  });
});
