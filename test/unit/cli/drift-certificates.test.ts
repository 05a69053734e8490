import assert from "node:assert/strict";
import { mock } from "node:test";
import { ClusterState } from "../../../src/cli/cluster-state/cluster-state.ts";
import { checkNodes, type Drift } from "../../../src/cli/drift/find-drift.ts";
import { deployedOf } from "../../../src/cli/state/deployed.ts";
import { LiveCluster } from "../../../src/operations/clients/live-cluster.ts";
import { fakeKubectl } from "../../support/kubectl.ts";

describe("the certificates of add-ons in `drift`", () => {
  const kubectl = fakeKubectl();
  afterEach(() => mock.restoreAll());

  it("are listed as not checked if they cannot be read", async () => {
    kubectl.respond = () => new Error("forbidden");
    const deployed = { ...deployedOf({}), release: { talos: "v1.14.1" } };
    const state = { isDeployed: true, saveCredentials: async () => {}, state: {}, outputs: {}, deployed };
    mock.method(ClusterState, "read", async () => state);
    mock.method(LiveCluster.prototype, "talosctl", async () => ({}));
    const engine = { folders: { root: "site" }, open: async () => ({ deployed }) };
    const plan = { addons: [{ name: "envoy-gateway", namespace: { name: "envoy" } }] };
    const found: Drift = { failures: [], drift: [], certificates: [], newerVersions: [] };
    await checkNodes({ stack: "luna", context: { engine }, plan, outcome: {}, begin() {} }, found);
    assert.deepEqual(found.failures, [
      "luna: cannot check when Envoy Gateway's internal certificate expires: forbidden",
    ]);
  });
});
