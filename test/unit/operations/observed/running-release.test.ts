import assert from "node:assert/strict";
import type { Deployed } from "../../../../src/model/facts.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { withRunningVersions } from "../../../../src/operations/observed/running-release.ts";
import { FakeTools } from "../fake-tools.ts";

describe("withRunningVersions", () => {
  const [cp, wk] = ["fd00:102::11", "fd00:102::21"];
  let tools: FakeTools;
  beforeEach(() => {
    tools = new FakeTools();
  });
  afterEach(() => tools.close());

  it("returns the versions of an interrupted upgrade that are farthest from the next ones", async () => {
    const before = { talos: "v1.12.0", kubernetes: "1.33.4" };
    const upgradingTo = { talos: "v1.13.9", kubernetes: "1.34.1" };
    const runs = (address: string, { talos, kubernetes }: typeof before) => {
      const spec = `machine: { kubelet: { image: "ghcr.io/siderolabs/kubelet:v${kubernetes}" } }`;
      tools.answer(address, "version", `Server:\n\tNODE: x\n\tTag:         ${talos}\n`);
      tools.answer(address, "get extensions -o json", "");
      tools.answer(address, "get machineconfig v1alpha1 -o json", JSON.stringify({ spec }));
    };
    const nodes = new Map([
      ["lunacp01", { address: cp }],
      ["lunawk01", { address: wk }],
      ["lunawk02", {}],
    ]);
    const state = {
      nodes,
      clusterNames: ["luna"],
      hasSecrets: true,
      urns: [],
      resources: StoredResources.none,
      upgradingTo,
      talosconfig: () => "context: luna",
    };
    const deployed: Deployed = { ...state, release: { name: "stable", ...before } };
    const running = async (next: typeof before) => (await withRunningVersions(deployed, next)).release;
    runs(cp, upgradingTo);
    assert.deepEqual(await running(before), { name: "stable", ...upgradingTo }, "a node cannot be downgraded");
    const later = { talos: "v1.14.1", kubernetes: "1.35.12" };
    assert.deepEqual(await running(later), { name: "stable", ...before }, "a node that does not answer");
    runs(wk, upgradingTo);
    assert.deepEqual(await running(later), { name: "stable", ...upgradingTo }, "all nodes are upgraded");
    assert.equal(await withRunningVersions(deployed, upgradingTo), deployed);
    process.env.PATH = "";
    assert.equal(await withRunningVersions(deployed, later, true), deployed, "a preview without talosctl");
    await assert.rejects(withRunningVersions(deployed, later), /talosctl not found on the PATH/);
  });
});
