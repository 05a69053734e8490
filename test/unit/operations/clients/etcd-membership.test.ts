import assert from "node:assert/strict";
import { etcdState } from "../../../../src/operations/clients/bootstrap-state.ts";
import { Talosctl } from "../../../../src/operations/clients/talosctl.ts";
import { etcdService, FakeTools, fails, prepareEtcd, type Response } from "../fake-tools.ts";

describe("the state of etcd on Talos 1.15", () => {
  const node = { name: "solcp01", address: "10.0.0.11" };
  const question = "get etcdmembershipstatus -o json";
  let tools: FakeTools;
  beforeEach(() => {
    tools = new FakeTools();
    prepareEtcd(tools, node.address);
  });
  afterEach(() => tools.close());

  const membership = (phase: string, memberID?: string) =>
    JSON.stringify({ metadata: { id: "etcd" }, spec: { phase, memberID } });

  function nodeWith(service: string | undefined, answer: Response, talos = "v1.15.0"): Talosctl {
    const missing = fails('service "etcd" is not registered on any nodes');
    tools.answer(node.address, "service etcd", service ? etcdService(node.address, service) : missing);
    tools.answer(node.address, question, answer);
    return new Talosctl(talos, "talosconfig");
  }

  const rows: [situation: string, service: string | undefined, answer: string, state: string, result: string][] = [
    ["waits for the bootstrap", undefined, membership("joining"), "Preparing", "empty"],
    ["has only begun to boot", undefined, "", "Waiting", "not-ready"],
    ["has not mounted its data", undefined, membership("preparing"), "Waiting", "not-ready"],
    ["was just bootstrapped", undefined, membership("member"), "Waiting", "not-ready"],
    ["pulls etcd after the bootstrap", "Preparing", membership("member"), "Waiting", "not-ready"],
    ["cannot pull etcd", "Failed", membership("member"), "Failed", "not-ready"],
    ["pulls etcd as a learner", "Preparing", membership("learner", "1f"), "Waiting", "not-ready"],
    ["was interrupted as a learner", "Finished", membership("joining", "1f"), "Waiting", "not-ready"],
    ["joins again", "Finished", membership("joining"), "Preparing", "empty"],
    ["restarts etcd with other flags", "Finished", membership("member", "1f"), "Waiting", "not-ready"],
    ["is leaving", "Finished", membership("leaving", "1f"), "Stopping", "not-ready"],
    ["has left", "Finished", membership("left"), "Finished", "not-ready"],
    ["is a member", "Running", membership("member", "1f"), "Running", "has-cluster"],
  ];
  for (const [situation, service, answer, state, result] of rows) {
    it(`is ${result} on a control plane that ${situation}`, async () => {
      const talosctl = nodeWith(service, answer);
      assert.equal(await talosctl.etcdService(node), state);
      assert.equal((await etcdState(talosctl, node)).state, result);
    });
  }

  it("is not empty if the folder has data, or the request fails", async () => {
    assert.equal((await etcdState(nodeWith(undefined, fails("connection reset")), node)).state, "not-ready");
    prepareEtcd(tools, node.address, true);
    assert.equal((await etcdState(nodeWith(undefined, membership("joining")), node)).state, "not-ready");
  });

  it("follows the node's version, not that of the release", async () => {
    const unknown = fails('rpc error: code = NotFound desc = resource "etcdmembershipstatus" is not registered');
    assert.equal(await nodeWith("Preparing", unknown).etcdService(node), "Preparing");
    assert.equal(await nodeWith(undefined, unknown).etcdService(node), "Waiting");
    assert.equal(await nodeWith(undefined, membership("joining"), "v1.14.1").etcdService(node), "Preparing");
  });
});
