import assert from "node:assert/strict";
import { supportedTalos } from "../../../../src/config/compatibility.ts";
import { Talosctl } from "../../../../src/operations/clients/talosctl.ts";
import { bootstrap } from "../../../../src/operations/nodes/bootstrap.ts";
import { etcdService, FakeTools, fails, prepareEtcd, type Response } from "../fake-tools.ts";

describe("an unknown answer of Talos", () => {
  const node = { name: "solcp01", address: "10.0.0.11" };
  const membership = "get etcdmembershipstatus -o json";
  const phase = (name: string) => JSON.stringify({ metadata: { id: "etcd" }, spec: { phase: name } });
  let tools: FakeTools;
  beforeEach(() => {
    tools = new FakeTools();
    prepareEtcd(tools, node.address);
    tools.answer(node.address, membership, phase("joining"));
  });
  afterEach(() => tools.close());
  const start = (talos: string) => bootstrap({ cluster: "sol", talos, controlPlanes: [node], timeoutSeconds: 15 }, "");

  const rows: [verb: string, answer: Response, says: string][] = [
    ["service etcd", etcdService(node.address, "Dormant"), 'is in the state "Dormant"'],
    ["service etcd", "another table", "returned no state"],
    ["service etcd", fails('unknown command "service" for "talosctl"'), "unknown command"],
    [membership, phase("dormant"), 'is in the phase "dormant"'],
    [membership, fails('resource "etcdmembershipstatus" is not registered'), "is not registered"],
    ["list /var/lib/etcd", "another table", "returned no folder"],
    ["bootstrap", fails("unknown flag: --talosconfig"), "unknown flag"],
  ];
  for (const [verb, answer, says] of rows) {
    it(`ends a wait at once on a newer version, and names it: ${says}`, async () => {
      tools.answer(node.address, verb, answer);
      const message = new RegExp(`Talos v1.99.0: .*${says}.*only supports Talos up to ${supportedTalos.at(-1)}`);
      await assert.rejects(start("v1.99.0"), message);
      assert.equal(tools.calls(new RegExp(verb)).length, 1);
    });
  }

  it("does not end the wait for a node that is only starting, or on a supported version", async () => {
    tools.answer(node.address, "service etcd", fails("connection refused"));
    await assert.rejects(start("v1.99.0"), /not all control plane nodes are available/);
    tools.answer(node.address, "service etcd", "another table");
    await assert.rejects(start("v1.15.0"), /not all control plane nodes are available/);
  });

  it("includes a new stage", async () => {
    const status = (stage: string) => JSON.stringify({ metadata: {}, spec: { stage } });
    tools.answer(node.address, "get machinestatus -o json", status("shutting down"), status("asleep"));
    const talosctl = new Talosctl("v1.99.0", "talosconfig");
    assert.equal((await talosctl.machineStatus(node)).stage, "shutting down");
    await assert.rejects(talosctl.machineStatus(node), /Talos v1.99.0: solcp01 is in the stage "asleep"/);
  });
});
