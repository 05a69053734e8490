/** Two VMs share the devices of one mapping, and the GPU plugin only runs where the driver is. */
import assert from "node:assert/strict";
import { oneNodeSite } from "../support/common-sites.ts";

describe("a GPU plugin", function () {
  this.timeout(900_000);
  const site = oneNodeSite();
  const warningsOf = async (line: string) => (await site.succeed(line)).luna.warnings.join("\n");
  const idle =
    /not in effect for the add-on intel-device-plugins: DaemonSet intel-gpu-plugin-gpu runs on no node: its pods need a node with intel.feature.node.kubernetes.io\/gpu=true, and there is none/;

  before(() => {
    const igpu = [1, 2].map((number) => ({
      host: "pve01",
      id: "8086:46a6",
      path: `0000:00:02.${number}`,
      iommuGroup: 16 + number,
      subsystemId: "8086:2212",
    }));
    site.edit("shared", (config) => Object.assign(config.proxmox, { pciMappings: { igpu } }));
    site.edit("luna", (config) => {
      config.workers = { wk: { count: 2, pciDevices: ["igpu"] } };
      config.addons = { "cert-manager": true, "intel-device-plugins": { settings: { mappings: ["igpu"] } } };
    });
  });
  after(() => site.remove());

  it("without a driver is reported by `up` and `status`", async () => {
    assert.match(await warningsOf("up luna"), /runs on no node, because the GPU has no driver on lunawk01, lunawk02/);
    assert.match(await warningsOf("status luna"), idle);
  });

  it("runs once the pool has the driver", async () => {
    site.edit("luna", (config) => Object.assign(config.workers.wk, { extensions: ["siderolabs/i915"] }));
    assert.doesNotMatch(await warningsOf("up luna"), /no node/);
    assert.doesNotMatch(await warningsOf("status luna"), /no node/);
  });
});
