import assert from "node:assert/strict";
import { gateNodesOf } from "../../../../src/operations/nodes/running-cluster.ts";
import { describeMissing } from "../../../../src/operations/observed/find-machine.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../support/site.ts";

describe("the hint for a bare-metal machine that does not answer", () => {
  function hintWith(diskEncryption: string): Promise<string> {
    const metal = [
      { suffix: 41, role: "worker", installDisk: "/dev/sda", interface: "eth0", macAddress: "02:00:00:00:00:41" },
    ];
    const luna = testCluster({ id: 102, metal, machine: { diskEncryption } }, "luna");
    const { facts } = planCluster("luna", { shared: testShared(), clusters: { luna } });
    const node = gateNodesOf(facts).find(({ macAddresses }) => macAddresses);
    const silent = () => Promise.reject(new Error("dial tcp 10.102.0.41:50000: connect: no route to host"));
    return describeMissing(node, { talosctl: new Proxy({}, { get: () => silent }) });
  }

  it("keeps its disks with a new mainboard", async () => {
    assert.match(await hintWith("none"), /a new NIC or mainboard, set these keys and keep its disks$/);
  });

  it("says that a new mainboard cannot open encrypted disks", async () => {
    assert.match(
      await hintWith("nodeID"),
      /only has a new NIC, set .* a new mainboard cannot open .* the UUID of the old one, so put the old mainboard back/,
    );
  });
});
