import assert from "node:assert/strict";
import { deployedOf } from "../../../../src/cli/state/deployed.ts";
import { requireCredential } from "../../../../src/model/credentials.ts";
import { MaintenanceTalosctl } from "../../../../src/operations/clients/maintenance-talosctl.ts";
import { clusterInState } from "../../../../src/operations/observed/deployed-nodes.ts";

describe("a missing credential", () => {
  it("is neither an empty text nor an encrypted value", async () => {
    for (const value of [undefined, "", { ciphertext: "v1:a" }]) {
      assert.throws(() => requireCredential(value, "kubeconfig"), {
        message: "the cluster's kubeconfig is not available",
      });
    }
    await assert.rejects(clusterInState(deployedOf({})).talosconfig(), /talosconfig is not available/);
  });

  it("is the reason for a failed call of talosctl", async () => {
    const call = new MaintenanceTalosctl("v1.14.1", "none").machineStatus({ name: "a", address: "127.0.0.1" });
    await assert.rejects(call, /on a \(127.0.0.1\) failed: the cluster's talosconfig is not available$/);
  });
});
