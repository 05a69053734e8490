import assert from "node:assert/strict";
import { type ConfigurationFacts, emptyTalosPart, type Machine } from "../../../../src/lab/talos/state.ts";
import { lockedOutKubelets, talosTrust, withIssued } from "../../../../src/lab/talos/trust.ts";

/** A control plane and a worker with the authority `old` for both APIs. */
function cluster() {
  const part = emptyTalosPart();
  const configure = (role: string, issuer: string, ...accepted: string[]) => {
    const authorities = {
      osCa: issuer,
      kubernetesCa: issuer,
      acceptedOsCas: accepted,
      acceptedKubernetesCas: accepted,
    };
    const facts = { role, nodeName: role, clusterId: "luna", ...authorities } as ConfigurationFacts;
    const active = withIssued(facts, part.machines[role]?.active, part);
    part.machines[role] = { phase: "running", active } as Machine;
    return active;
  };
  for (const role of ["controlplane", "worker"]) configure(role, "old");
  return { configure, lockedOut: () => lockedOutKubelets("luna", part) };
}

describe("certificate authorities of the lab's nodes", () => {
  it("lock out a kubelet until its own node has dropped the authority of its certificate", () => {
    const { configure, lockedOut } = cluster();
    configure("worker", "old", "new");
    configure("controlplane", "new", "old");
    configure("worker", "new", "old");
    assert.deepEqual(lockedOut(), []);
    configure("controlplane", "new");
    assert.deepEqual(lockedOut(), ["worker"]);
    configure("worker", "new");
    assert.deepEqual(lockedOut(), []);
  });

  it("of a worker's Talos API are those that the control plane had when the worker changed", () => {
    const { configure } = cluster();
    configure("controlplane", "new", "old");
    assert.deepEqual(talosTrust(configure("worker", "new")), { issuer: "new", accepted: ["old", "new"] });
  });
});
