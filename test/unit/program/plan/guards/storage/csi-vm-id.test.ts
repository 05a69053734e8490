import assert from "node:assert/strict";
import { readGuests } from "../../../../../../src/cli/doctor/vm-ids.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { clusterWarnings } from "../../../../../../src/program/cluster/warnings.ts";
import { volumeOwnerDecisions } from "../../../../../../src/program/plan/guards/storage/csi-vm-id.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { check, deploy } from "../../images/site.ts";

describe("the VM ID of the volumes of proxmox-csi", () => {
  const node = { overrides: { xcp01: { vmId: 9999 } } };
  const settings = { url: "https://pve.example.net", storageClasses: [{ name: "lvm", storage: "lvm" }] };
  const csi = { addons: { "proxmox-csi": { settings } } };

  const guests = [{ kind: "VM", vmId: 9999, name: "template", host: "pve" }];

  function verdict(changes: Record<string, unknown>, deployed = deployedIn(StoredResources.none)): string {
    const { problems, plan } = check(changes, {}, deployed);
    const found = { published: plan.shared, guests, deployed, unfinished: [], heldBecause: "held" };
    const warnings = clusterWarnings("x", plan, found as never);
    const count = (texts: string[]) =>
      texts.filter((text) => JSON.stringify(text).includes("can delete all volumes")).length;
    const asks = count(volumeOwnerDecisions(plan, deployed, guests).map(({ risk }) => risk));
    return "refuses".repeat(count(problems)) + "asks".repeat(asks) + "warns".repeat(count(warnings));
  }

  it("is refused for a new node of a cluster with such volumes", () => {
    assert.deepEqual([verdict({ ...node, ...csi }), verdict(node)], ["refuses", ""]);
  });

  it("causes a warning for a deployed node", () => assert.equal(verdict({ ...node, ...csi }, deploy(node)), "warns"));

  it("needs a decision if another guest has it, in a new and in a deployed cluster", () => {
    assert.deepEqual([verdict(csi), verdict(csi, deploy(csi)), verdict({})], ["asks", "asks", ""]);
    assert.equal(verdict({ ...csi, acceptRisks: { "vm-9999": true } }), "");
  });

  it("needs none for the VM that reserves it", () => {
    const placeholder = { ...guests[0], name: "proxmox-csi-volumes" };
    assert.deepEqual(volumeOwnerDecisions(check(csi).plan, deployedIn(StoredResources.none), [placeholder]), []);
  });

  it("needs none while the host of that VM is down, which then reports no name", async () => {
    const { plan } = check(csi);
    const decisionsWith = async (type: string) => {
      const listed = await readGuests({ plans: {} }, async () => [{ type, vmid: 9999, node: "pve" }]);
      return volumeOwnerDecisions(plan, deployedIn(StoredResources.none), listed).length;
    };
    assert.deepEqual([await decisionsWith("qemu"), await decisionsWith("lxc")], [0, 1]);
  });

  it("lets the node that has it leave", () => assert.equal(verdict(csi, deploy(node)), ""));
});
