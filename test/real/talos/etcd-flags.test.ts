import assert from "node:assert/strict";
import { deployForSuite, realCluster } from "./support/suite.ts";

const cluster = await realCluster({ workers: {} });
const up = "up luna --only";
const typo = "election-timout";

function setFlags(extraArgs: Record<string, string>): void {
  const controlPlanePatches = [{ cluster: { etcd: { extraArgs } } }];
  cluster.edit(({ machine }) => Object.assign(machine, { controlPlanePatches }));
}

const nodesWithTypo = () => cluster.nodesWith(typo, "get", "machineconfig", "-o", "yaml");

(cluster.driver.canReboot ? describe : describe.skip)("flags of etcd on real Talos", () => {
  deployForSuite(cluster);

  it("stops a misspelled flag at the first control plane", async () => {
    await cluster.assertComplete();
    setFlags({ [typo]: "5000" });
    cluster.setHealthTimeout(120);
    const { changes } = await cluster.succeed("preview luna --only");
    const effects = changes.flatMap(({ effect }) => effect ?? []);
    assert.deepEqual(effects, Array(3).fill(`cluster.etcd.extraArgs.${typo}, with a reboot`));

    assert.match(await cluster.fail(up), /its etcd is not healthy/);
    const [first = "", ...others] = await nodesWithTypo();
    assert.deepEqual(others, []);
    assert.match(await cluster.talosctl(first, "logs", "etcd"), /flag provided but not defined: -election-timout/);
    await cluster.createSecret("meanwhile");
  });

  it("heals that control plane with a revert, and reboots no other", async () => {
    const [broken, before] = [await nodesWithTypo(), await cluster.boots()];
    setFlags({});
    cluster.setHealthTimeout();
    await cluster.succeed(up);
    const after = await cluster.boots();
    const names = cluster.facts.nodes.map(({ name }) => name);
    assert.deepEqual(
      names.filter((_, index) => before[index] !== after[index]),
      broken,
    );
    assert.deepEqual(await nodesWithTypo(), []);
    assert.deepEqual(await cluster.nodesWith("LEADER", "etcd", "status"), names);
    await cluster.assertComplete();
    assert.deepEqual(await cluster.secrets(), ["meanwhile"]);
  });
});
