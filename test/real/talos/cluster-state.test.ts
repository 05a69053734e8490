import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { ClusterTools, type RunningCluster } from "../../../operations/clients/cluster-tools.ts";
import { lifeOf } from "../../../operations/observed/liveness/liveness.ts";
import { readRunning } from "../../../operations/observed/running-system.ts";
import { driver } from "./support/driver.ts";
import { deployForSuite, realCluster } from "./support/suite.ts";

const cluster = await realCluster({ workers: {} });
const { talos, kubernetes } = cluster.facts.release;
const nodes = cluster.facts.nodes.map(({ name, role }) => ({ name, role, address: cluster.addressOf(name) }));
const running: RunningCluster = {
  name: "luna",
  talos,
  nodes,
  talosconfig: async () => cluster.site.read("talosconfig"),
};
const clients = new ClusterTools(running);
const lives = () => clients.use(async (tools) => (await lifeOf(nodes, running, tools)).map(({ state }) => state));

async function states(): Promise<unknown[]> {
  const { summary } = await cluster.succeed("status luna");
  return summary?.kind === "cluster" ? summary.nodes.map(({ state }) => state) : [];
}

describe("the stored state of a cluster on real Talos", () => {
  deployForSuite(cluster);

  it("has the versions and the image that each node runs", async () => {
    for (const node of nodes) {
      const system = await clients.use(({ talosctl }) => readRunning(node, talosctl));
      assert.deepEqual([system.talos, system.kubelet], [talos, kubernetes]);
    }
  });

  it("shows no difference after up", async () => {
    assert.deepEqual(await states(), ["ready", "ready", "ready"]);
    const { failures, drift } = await cluster.dataCenter.command("drift luna");
    assert.deepEqual([failures, drift], [[], []]);
    const { changes } = await cluster.succeed("up luna --only --refresh");
    assert.deepEqual(changes, []);
  });

  it("is enough for a backup", async () => {
    const output = await cluster.dataCenter.command("backup luna");
    assert.ok(existsSync(output.snapshot), JSON.stringify(output));
  });

  it("shows a change by hand as drift", async () => {
    const patch = (value: unknown) =>
      cluster.talosctl(
        "lunacp02",
        "patch",
        "machineconfig",
        "-p",
        JSON.stringify({ machine: { sysctls: { "net.core.somaxconn": value } } }),
      );
    await patch("5000");
    const drift = await cluster.dataCenter.command("drift luna");
    await patch({ $patch: "delete" });
    assert.match(JSON.stringify(drift), /lunacp02.*net\.core\.somaxconn/);
  });

  it("only counts a node as gone after it has lost its power", async () => {
    assert.deepEqual(await lives(), ["alive", "alive", "alive"]);
    await driver("stop", "lunacp03");
    assert.deepEqual(await lives(), ["alive", "alive", "gone"]);
    assert.deepEqual(
      (await states()).map((state) => state === "ready"),
      [true, true, false],
    );
  });
});
