import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pause } from "../../../machines/wait.ts";
import { deployForSuite, realCluster } from "./support/suite.ts";
import { within } from "./support/wait.ts";

const cluster = await realCluster({ controlPlanes: { count: 2, allowEvenCount: true }, workers: {} });
const names = ["lunacp01", "lunacp02"];

/** Boots a node with a configuration, plus flags for etcd. */
async function bootWith(node: string, configuration: string, extraArgs?: Record<string, string>): Promise<void> {
  const file = join(cluster.site.folder, `${node}.yaml`);
  writeFileSync(file, configuration, { mode: 0o600 });
  const patch = extraArgs ? ["--config-patch", JSON.stringify({ cluster: { etcd: { extraArgs } } })] : [];
  const before = await cluster.bootOf(node);
  await cluster.talosctl(node, "apply-config", "--mode", "staged", "--file", file, ...patch);
  await cluster.talosctl(node, "reboot", "--wait=false");
  await within(300, async () => assert.notEqual(await cluster.bootOf(node), before));
}

/** Adds the member in one start of etcd, and runs it in another. A reboot during a join does the same, but is a race. */
async function strand(node: string, voter: string): Promise<void> {
  const [, ...rows] = (await cluster.talosctl(voter, "etcd", "members")).trim().split("\n");
  const peers = rows.flatMap((row) => {
    const [, , name, urls = ""] = row.split(/\s+/);
    return urls.split(",").map((url) => `${name}=${url}`);
  });
  const configuration = await cluster.configurationOf(node);
  await cluster.talosctl(node, "etcd", "leave");
  // Talos adds a learner, whose etcd exits before it writes any data.
  await bootWith(node, configuration, { "no-such-flag": "true" });
  await within(300, async () => assert.match((await cluster.members()).join(), /learner/));
  const runsAsLearner = async () => {
    assert.match(await cluster.talosctl(node, "etcd", "status"), /\btrue\b/);
    assert.deepEqual(await cluster.members(), [`${node} (learner)`, voter].sort());
  };
  await bootWith(node, configuration, { "initial-cluster": peers.join(",") });
  await within(300, runsAsLearner);
  // With its own configuration and its data, Talos leaves it a learner. A promotion would take seconds.
  await bootWith(node, configuration);
  await within(300, runsAsLearner);
  await pause(45);
  await runsAsLearner();
}

(cluster.driver.canReboot ? describe : describe.skip)("an etcd learner on real Talos", () => {
  deployForSuite(cluster);

  it("is diagnosed, and the hinted command repairs it", async () => {
    await cluster.createSecret("before");
    // The holder of an IPv6 VIP cannot leave etcd.
    const voter = await cluster.holderOfVip();
    const node = names.find((name) => name !== voter) ?? assert.fail();
    await strand(node, voter);

    const { ok, stacks } = await cluster.dataCenter.command("status luna --strict");
    const { health, warnings } = stacks.at(-1);
    assert.equal(ok, false);
    assert.ok(health.problems.includes(`${node} is an etcd learner, which does not vote`), health.problems.join("; "));
    const [, command] = /stays one, run `[^`]*orrery (replace luna \w+)/.exec(warnings.join("\n")) ?? [];
    assert.equal(command, `replace luna ${node}`);

    await cluster.succeed(`${command} --yes`);
    await cluster.assertComplete();
    assert.deepEqual(await cluster.secrets(), ["before"]);
    assert.equal((await cluster.succeed("status luna")).health?.state, "healthy");
  });
});
