import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import type { RunningCluster } from "../../../../src/operations/clients/cluster-description.ts";
import type { GateNode } from "../../../../src/operations/clients/cluster-nodes.ts";
import { isKubectlFailure } from "../../../../src/operations/clients/kubectl.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { stoppedBy } from "../../../../src/util/run-tool.ts";
import { FakeTools, fails } from "../fake-tools.ts";

describe("a live cluster", () => {
  const first: GateNode = { name: "solcp01", role: "controlplane", address: "10.0.0.11" };
  const second: GateNode = { name: "solcp02", role: "controlplane", address: "10.0.0.12" };
  const cluster: RunningCluster = {
    name: "sol",
    talos: "v1.13.9",
    nodes: [first, second, { name: "solwk01", role: "worker", address: "10.0.0.21" }],
    talosconfig: async () => "talosconfig",
    storedKubeconfig: async () => "stored",
  };
  const refused = fails("dial tcp: connect: connection refused");
  const talosError = /talosctl kubeconfig - on solcp02 \(10\.0\.0\.12\) failed: .*connection refused/;
  const round = ["talosctl 10.0.0.11 kubeconfig -", "talosctl 10.0.0.12 kubeconfig -"];

  let fake: FakeTools;
  beforeEach(() => {
    fake = new FakeTools();
  });
  afterEach(() => fake.close());

  /** Returns the contents of all temporary files. As a response, it shows the credentials that a tool gets. */
  function onDisk(): string {
    return readdirSync(join(fake.folder, "tmp"), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => readFileSync(join(parentPath, name), "utf8"))
      .join();
  }

  function stopTalos(): void {
    for (const { address } of cluster.nodes) fake.answer(address, "kubeconfig -", refused);
  }

  it("only has credentials on disk during a request, even if it fails", async () => {
    fake.answer(first.address, "kubeconfig -", "issued");
    fake.answer(first.address, "version", onDisk, fails("not authorized"));
    fake.answer("cluster", "version", onDisk, fails("Unauthorized"));
    const { talosctl, kubectl } = await new LiveCluster(cluster).connect();
    assert.equal(onDisk(), "");
    assert.equal((await talosctl.call(first, ["version"])).stdout, "talosconfig");
    assert.equal(onDisk(), "");
    assert.equal(await kubectl("version"), "issued");
    assert.equal(onDisk(), "");
    await assert.rejects(talosctl.call(first, ["version"]), /not authorized/);
    await assert.rejects(kubectl("version"), /Unauthorized/);
    assert.deepEqual(readdirSync(join(fake.folder, "tmp")), []);
  });

  it("requests the kubeconfig again after a failure, but not after a success", async () => {
    stopTalos();
    fake.answer(first.address, "kubeconfig -", refused, "issued", refused);
    fake.answer("cluster", "version", "answer");
    const { kubectl } = new LiveCluster(cluster);
    await assert.rejects(kubectl("version"), talosError);
    assert.deepEqual(await Promise.all([kubectl("version"), kubectl("version")]), ["answer", "answer"]);
    assert.equal(await kubectl("version"), "answer");
    assert.deepEqual(fake.calls(/^talosctl/), [...round, round[0]]);
  });

  it("asks each control plane node once per request while the Talos API is down, and keeps its error", async () => {
    stopTalos();
    const { kubectl } = new LiveCluster(cluster);
    await assert.rejects(kubectl("version"), talosError);
    assert.deepEqual(fake.calls(/./), round);
    await assert.rejects(kubectl("version"), (error) => !isKubectlFailure(error));
    assert.deepEqual(fake.calls(/./), [...round, ...round]);
  });

  describe("with `orStored`", () => {
    const ask = (changes: Partial<RunningCluster> = {}) =>
      new LiveCluster({ ...cluster, ...changes }).orStored().kubectl("version");
    beforeEach(() => {
      stopTalos();
      fake.answer("cluster", "version", onDisk);
    });

    it("only uses the stored kubeconfig if no control plane node issues one", async () => {
      assert.equal(await ask(), "stored");
      fake.answer(second.address, "kubeconfig -", "issued");
      assert.equal(await ask(), "issued");
    });

    it("keeps a kubeconfig that a node has issued before Talos went down", async () => {
      const live = new LiveCluster(cluster);
      fake.answer(second.address, "kubeconfig -", "issued");
      await live.kubeconfig();
      stopTalos();
      assert.equal(await live.orStored().kubectl("version"), "issued");
    });

    it("returns to an issued kubeconfig when Talos is back", async () => {
      const { kubectl } = new LiveCluster(cluster).orStored();
      assert.equal(await kubectl("version"), "stored");
      fake.answer(second.address, "kubeconfig -", "issued");
      assert.equal(await kubectl("version"), "issued");
    });

    it("keeps the error of Talos if none is stored", async () => {
      await assert.rejects(ask({ storedKubeconfig: undefined }), talosError);
      await assert.rejects(ask({ storedKubeconfig: async () => undefined }), talosError);
    });
  });

  it("shares a pending request for the kubeconfig, but not with work that can be stopped separately", async () => {
    fake.answer(first.address, "kubeconfig -", "issued");
    const live = new LiveCluster(cluster);
    const { signal } = new AbortController();
    await Promise.all([live.kubeconfig(), live.kubeconfig(), stoppedBy(signal, () => live.kubeconfig())]);
    assert.equal(fake.calls(/kubeconfig -/).length, 2);
  });

  it("shows no credentials when it is printed", async () => {
    fake.answer(first.address, "kubeconfig -", "kubeconfig-canary");
    const live = new LiveCluster({ ...cluster, talosconfig: async () => "talosconfig-canary" });
    await live.kubeconfig();
    assert.doesNotMatch(inspect([live, await live.connect()], { depth: 9 }), /canary/);
  });

  it("only asks the endpoint in a given kubeconfig", async () => {
    fake.answer("cluster", "version", onDisk, refused);
    const { kubectl } = LiveCluster.at("given");
    assert.equal(await kubectl("version"), "given");
    await assert.rejects(kubectl("version"), /connection refused/);
    assert.deepEqual(fake.calls(/./), ["kubectl cluster version", "kubectl cluster version"]);
  });

  it("reaches a control plane that has moved while the endpoint is down, and asks it first from then on", async () => {
    const node = { ...first };
    const { kubectl } = new LiveCluster({ ...cluster, nodes: [node] });
    node.address = "10.0.0.31";
    fake.answer(node.address, "kubeconfig -", "kubeconfig");
    fake.answer("cluster", "version", refused);
    fake.answer("cluster", "version --server https://10.0.0.31:6443", "answer");
    assert.deepEqual([await kubectl("version"), await kubectl("version")], ["answer", "answer"]);
    assert.equal(fake.calls(/^kubectl/).length, 3);
  });
});
