import assert from "node:assert/strict";
import { RequestError } from "../../../../../model/request-error.ts";
import { withErasureMarks } from "../../../../../operations/nodes/vms/erasure-hooks.ts";
import { deployedIn } from "../../../../../stacks/read/deployed.ts";
import { runMocked } from "../../../../support/mocks.ts";

describe("the PVCs of a VM that is created again", () => {
  const failure = (status, text) => new RequestError(text, { status });
  for (const [title, error, isMarked] of [
    ["it is missing", failure(500, "Configuration file 'nodes/pve01/qemu-server/121.conf' does not exist"), true],
    ["it is no longer in the token's pool", failure(403, "Permission check failed (/vms/121, VM.Audit)"), true],
    ["it exists", undefined, false],
    ["its host does not answer", failure(595, "No route to host"), false],
    ["Proxmox VE fails", failure(500, "got timeout"), false],
  ]) {
    it(`are ${isMarked ? "" : "not "}marked if ${title}`, async () => {
      const asked: string[] = [];
      const nodes = new Map([
        ["lunacp01", { role: "controlplane", address: "10.0.0.11" }],
        ["lunawk01", { role: "worker", address: "10.0.0.21", formerVm: { vmId: 121, host: "pve01" } }],
      ]);
      const sources = {
        api: { call: async () => (error ? Promise.reject(error) : {}) },
        deployed: { ...deployedIn({}), nodes },
        talos: "v1.14.0",
        isImported: () => false,
        // The first step of the marking. Its failure keeps the test from contacting a cluster.
        configurationOf: async (node) => {
          asked.push(node);
          throw new Error("no configuration");
        },
      };
      const { result } = await runMocked(() => withErasureMarks("luna", {}, sources), {}, "luna");
      await result.beforeCreate[0].callback({ name: "lunawk01", newInputs: { nodeName: "pve01", vmId: 121 } });
      assert.deepEqual(asked, isMarked ? ["lunawk01"] : []);
    });
  }
});
