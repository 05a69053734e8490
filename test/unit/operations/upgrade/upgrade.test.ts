import assert from "node:assert/strict";
import { describeUpgrade } from "../../../../src/model/effects.ts";
import type { GateNode } from "../../../../src/operations/clients/cluster-nodes.ts";
import { Talosctl } from "../../../../src/operations/clients/talosctl.ts";
import { upgradeKubernetes } from "../../../../src/operations/upgrade/kubernetes-upgrade.ts";
import { Upgrade } from "../../../../src/operations/upgrade/upgrade.ts";
import { alone } from "../../../support/plain-operations.ts";
import { FakeTools, fails } from "../fake-tools.ts";

const plane: GateNode = { name: "solcp01", role: "controlplane", address: "10.0.0.11" };
const worker: GateNode = { name: "solwk01", role: "worker", address: "10.0.0.21" };
const configuration = (kubernetes: string) =>
  `machine:
  install: { image: "ghcr.io/siderolabs/installer:v1.13.9" }
  kubelet: { image: "ghcr.io/siderolabs/kubelet:v${kubernetes}" }`;

describe("an upgrade that has no changed resource", () => {
  let tools: FakeTools;

  beforeEach(() => {
    tools = new FakeTools();
    for (const { address } of [plane, worker]) runs(address, "1.36.3");
  });
  afterEach(() => tools.close());

  function runs(address: string, kubernetes: string): void {
    const spec = configuration(kubernetes);
    tools.answer(address, "version", "Server:\n  Tag: v1.13.9");
    tools.answer(address, "get extensions -o json", "");
    tools.answer(address, "get machineconfig v1alpha1 -o json", JSON.stringify({ spec }));
  }

  function upgrade(): Upgrade {
    const unused = () => assert.fail("changes nothing");
    return new Upgrade({
      ...alone,
      cluster: { name: "sol", talos: "v1.13.9", nodes: [plane, worker], talosconfig: async () => "talosconfig" },
      release: { name: "stable", kubernetes: "1.36.3", cilium: "1.20.2" },
      machineConfiguration: async () => configuration("1.36.3"),
      healthTimeoutSeconds: 15,
      isNew: () => false,
      snapshot: { folder: "", password: unused },
      waves: [],
      ...{ removeNodes: unused, gate: unused, measured: unused, log: unused },
    });
  }

  it("is complete if all nodes run the release", async () => {
    assert.equal(await upgrade().isComplete(), true);
  });

  it("is not complete while a node runs another version", async () => {
    runs(worker.address, "1.35.4");
    assert.equal(await upgrade().isComplete(), false);
  });

  it("is not complete while a node does not answer", async () => {
    tools.answer(worker.address, "version", fails("no route to host"));
    assert.equal(await upgrade().isComplete(), false);
  });

  it("names settings that the new Kubernetes version has removed, and how to remove them before", async () => {
    const row = (node: string) => `${node}    kube-apiserver   SizeMemoryBackedVolumes`;
    const table = ["", "NODE         COMPONENT        REMOVED FEATURE GATE", row("10.0.0.11"), row("10.0.0.12"), ""];
    const resources = ["REMOVED RESOURCE                 COUNT", "clustercidrs.v1alpha1.networking.k8s.io   2", ""];
    const request = "upgrade-k8s --to 1.36.3 --with-docs=false --with-examples=false --manifests-no-prune";
    tools.answer(plane.address, request, fails([...table, ...resources].join("\n")));
    const upgrade = { version: "1.36.3", controlPlanes: [plane], endpoint: "", log: assert.fail };
    await assert.rejects(upgradeKubernetes(new Talosctl("v1.13.9", "talosconfig"), upgrade), {
      message:
        "Kubernetes 1.36.3 has removed kube-apiserver SizeMemoryBackedVolumes, clustercidrs.v1alpha1.networking.k8s.io, which the cluster still uses; " +
        "to remove settings, first run `up` without them and with the previous Kubernetes version",
    });
  });

  it("is refused while a node does not answer, with what to do", async () => {
    tools.answer(worker.address, "version", fails("no route to host"));
    await assert.rejects(upgrade().run(), {
      message:
        "the upgrade of cluster sol to release stable has stopped: solwk01 does not answer: talosctl version on solwk01 " +
        "(10.0.0.21) failed: no route to host; start it, or remove it from the stack file; " +
        "to continue without a machine that waits for repair, set its `offline: true`; the next `up` continues it",
    });
  });

  it("is described as blocked if no node answers", async () => {
    for (const { address } of [plane, worker]) tools.answer(address, "version", fails("no route to host"));
    assert.match(
      await upgrade().preview().then(describeUpgrade),
      /^upgrade to release stable\n {2}Blocked by {3}solcp01 does not answer: /,
    );
  });
});
