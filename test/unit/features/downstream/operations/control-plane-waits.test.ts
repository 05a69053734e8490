import assert from "node:assert/strict";
import { readWaits } from "../../../../../src/features/downstream/operations/control-plane-waits.ts";
import type { Kubectl } from "../../../../../src/operations/clients/kubectl.ts";

describe("control planes with an older version than their specification", () => {
  async function waiting(
    listed: string[],
    { type = "OnDelete", isTenant = false, paused = false } = {},
  ): Promise<string[]> {
    const metadata = { name: "lab", namespace: "lab", labels: { "cluster.x-k8s.io/control-plane": "" } };
    const infrastructureTemplate = {
      apiVersion: "infrastructure.cluster.x-k8s.io/v1beta1",
      kind: "HarvesterMachineTemplate",
    };
    const spec = { version: "v1.36.8", infrastructureTemplate, rolloutStrategy: { type } };
    const objects: Record<string, object[]> = {
      taloscontrolplanes: [{ metadata, spec, status: { version: "v1.35.12" } }],
      machines: [{ metadata, spec: { version: "v1.35.12" } }],
      clusters: [{ metadata, spec: { paused } }],
      tenantclusters: isTenant ? [{ metadata }] : [],
    };
    const kubectl: Kubectl = async (_, kind = "") => JSON.stringify({ items: objects[kind.replace(/\..*/, "")] ?? [] });
    return (await readWaits(kubectl, listed)).map(({ cluster, cause }) => `${cluster}: ${cause}`);
  }

  it("wait for `up` in a cluster of the stack file or of a tenant", async () => {
    const expected = ["lab: Kubernetes v1.35.12 -> v1.36.8"];
    assert.deepEqual([await waiting(["lab"]), await waiting([], { isTenant: true })], [expected, expected]);
  });

  it("are left alone in another tool's cluster, during a pause, and if their provider replaces them", async () => {
    const found = [waiting([]), waiting(["lab"], { paused: true }), waiting(["lab"], { type: "RollingUpdate" })];
    assert.deepEqual(await Promise.all(found), [[], [], []]);
  });
});
