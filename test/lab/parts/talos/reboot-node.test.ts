import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { rebootNode } from "../../../../src/operations/gate/reboot-node.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("the reboot of a node", () => {
  it("has one function", () => {
    const files = globSync("{components,src/{operations,cli,program,features}}/**/*.ts");
    const callers = files.filter((file) => readFileSync(file, "utf8").includes("talosctl.reboot("));
    assert.deepEqual(callers, ["src/operations/gate/reboot-node.ts"]);
  });

  describe("without the gate", () => {
    let rig: Rig;
    beforeEach(async () => {
      rig = await openRig("v1.13.9", [11, 21]);
    });
    afterEach(() => rig.close());
    const withWorker = (work) =>
      new LiveCluster(rig.options.cluster).connect().then((tools) => work(rig.options.cluster.nodes[1], tools));

    it("returns when the node runs the staged configuration, and drains nothing", () =>
      withWorker(async (node, tools) => {
        const configuration = await rig
          .optionsWith({ machine: { nodeLabels: { rack: "seven" } } })
          .machineConfiguration(node.name);
        await rebootNode(node, tools, { skipsGate: "etcd-is-full", configuration });
        assert.match(await tools.talosctl.machineConfiguration(node), /rack: seven/);
        assert.deepEqual(rig.events("node.cordon", "node.drain"), []);
      }));

    it("waits for a longer health timeout, and reports why the node does not answer", () =>
      withWorker(async (node, tools) => {
        tools.talosctl.reboot = async () => {
          tools.talosctl.machineStatus = () => Promise.reject(new Error("certificate signed by unknown authority"));
        };
        await assert.rejects(
          rebootNode(node, tools, { skipsGate: "etcd-was-restored", healthTimeoutSeconds: 2400 }),
          /after 2400 seconds; .* at fd00:102::21: .*unknown authority/,
        );
      }));

    it("names a staged configuration as a possible cause", () =>
      withWorker(async (node, tools) => {
        tools.talosctl.reboot = async () => {};
        const configuration = await rig.optionsWith({}).machineConfiguration(node.name);
        await assert.rejects(
          rebootNode(node, tools, { skipsGate: "etcd-is-down", configuration }),
          /if its new configuration is the cause, revert the change in /,
        );
      }));

    it("fails if the node keeps answering from its former boot", () =>
      withWorker(async (node, tools) => {
        tools.talosctl.reboot = async () => {};
        await assert.rejects(
          rebootNode(node, tools, { skipsGate: "etcd-is-full" }),
          /node21 has not finished its reboot after 1800 seconds; check its console/,
        );
      }));
  });
});
