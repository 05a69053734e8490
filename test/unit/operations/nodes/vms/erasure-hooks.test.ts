import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RequestError } from "../../../../../src/model/request-error.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { withErasureMarks } from "../../../../../src/operations/nodes/vms/erasure-hooks.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { runMocked } from "../../../../support/mocks.ts";

describe("the PVCs of a VM that is created again", () => {
  const failure = (status, text) => new RequestError(text, { status });
  const missing = failure(500, "Configuration file 'nodes/pve01/qemu-server/111.conf' does not exist");
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "erasures-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  for (const [title, error, keepsDisks, { isImported = false, isPlanned = false, ...inputs } = {}] of [
    ["it is missing", missing, false],
    ["it is missing, and was imported", missing, "unknown", { isImported: true }],
    ["it is missing, and has a device", missing, "unknown", { usbs: [{ host: "1" }] }],
    ["it is missing, and a saved plan lacks its configuration", missing, "unknown", { isPlanned: true }],
    ["it is no longer in the token's pool", failure(403, "Permission check failed (/vms/111, VM.Audit)"), false],
    ["it exists", undefined, undefined],
    ["its host does not answer", failure(595, "No route to host"), undefined],
    ["Proxmox VE fails", failure(500, "got timeout"), undefined],
  ]) {
    it(`are ${keepsDisks === undefined ? "not " : ""}marked if ${title}`, async () => {
      // Without another control plane, the hook contacts no cluster.
      const node = { role: "controlplane", address: "10.0.0.11", formerVm: { vmId: 111, host: "pve01" } };
      const erasures = join(folder, "erased-nodes");
      const sources = {
        api: { call: async () => (error ? Promise.reject(error) : {}) },
        deployed: { ...deployedIn(StoredResources.none), nodes: new Map([["lunacp01", node]]) },
        talos: "v1.14.0",
        erasureFolder: folder,
        isImported: () => isImported,
        configurationOf: async () => (isPlanned ? Promise.reject(new Error("unknown")) : ""),
      };
      const { result } = await runMocked(() => withErasureMarks("luna", {}, sources), {}, "luna");
      const newInputs = { nodeName: "pve01", vmId: 111, ...inputs };
      await result.beforeCreate[0].callback({ name: "lunacp01", newInputs });
      const [entry] = existsSync(erasures) ? JSON.parse(readFileSync(erasures, "utf8")) : [];
      assert.equal(entry?.keepsDisks, keepsDisks);
    });
  }
});
