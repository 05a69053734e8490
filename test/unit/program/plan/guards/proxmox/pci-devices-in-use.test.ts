import assert from "node:assert/strict";
import { planCluster } from "../../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { problemLines } from "../../../../../support/problem-lines.ts";
import { sharedValue, testCluster, testShared } from "../../../../../support/site.ts";
import { stateOf } from "../../../../../support/stored-state.ts";

const type = "proxmoxve:index/vmLegacy:VmLegacy";
const urn = `urn:pulumi:luna::orrery::orrery:index:TalosCluster$${type}::lunawk01`;
const card = (host: string, bus: number) => ({ host, id: "8086:a780", path: `0000:0${bus}:00.0` });
const disks = [64, 100].map((size, index) => ({ interface: `scsi${index}`, size, datastoreId: "disks" }));

/** Plans other workers for a cluster in which lunawk01 has a GPU and a data disk. */
function problems(workers: object, gpu = [card("pve01", 1)]): string[] {
  const outputs = { vmId: 102_021, nodeName: "pve01", hostpcis: [{ mapping: "gpu" }], disks };
  const proxmox = { ...(sharedValue().proxmox as object), pciMappings: { gpu, same: [card("pve01", 1)] } };
  const files = { shared: testShared({ proxmox }), clusters: { luna: testCluster({ id: 102, workers }, "luna") } };
  return problemLines(() =>
    planCluster("luna", files, { deployed: deployedIn(stateOf({ [urn]: { type, outputs } })) }),
  ).map((line) => line.replace("Pulumi.luna.yaml: orrery:cluster.", ""));
}

describe("a PCI device of a deployed node", () => {
  const ai = (more: object = {}) => ({ ai: { firstSuffix: 31, pciDevices: ["gpu"], ...more } });
  const wk = (more: object) => ({ wk: { count: 1, pciDevices: ["gpu"], ...more } });

  it("cannot go to another node in the run that removes its node", () => {
    assert.deepEqual(problems(ai()), [
      'workers.ai.pciDevices[0]: lunaai01 cannot start while the device belongs to lunawk01, which `up` only removes at its end (found "gpu"; first deploy the removal of lunawk01 alone)',
    ]);
    assert.match(problems(ai({ pciDevices: ["same"] })).join(), /belongs to lunawk01/);
  });

  it("does not prevent other changes", () => {
    assert.deepEqual(problems({}), []);
    assert.deepEqual(problems(wk({ dataDisksGiB: [100] })), []);
    assert.deepEqual(problems(ai(), [card("pve01", 1), card("pve01", 2)]), []);
    assert.deepEqual(problems(ai({ hosts: ["pve02"] }), [card("pve01", 1), card("pve02", 1)]), []);
  });

  it("rules out a second pool as the way to other disks", () => {
    const hint = /remove the node, deploy the cluster, then add it again\)$/;
    assert.match(problems(wk({})).join(), /allowDataLoss: \[lunawk01\/scsi1\]/);
    assert.match(problems(wk({ dataDisksGiB: [50] })).join(), hint);
  });
});
