/**
 * The shortest test of a reboot and a reset. Two cores can emulate its only node.
 * @nightly
 */
import assert from "node:assert/strict";
import { nightlyCluster } from "./support/nightly-sites.ts";
import { deployForSuite, inMaintenance } from "./support/suite.ts";

const cluster = await nightlyCluster("single-node");
const node = "lunacp01";

describe("a single node on real Talos", () => {
  deployForSuite(cluster);

  it("has installed itself from an installer that is pinned by its digest", async () => {
    await cluster.assertComplete();
    assert.match(await cluster.configurationOf(node), /installer\S+@sha256:[0-9a-f]{64}/);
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
