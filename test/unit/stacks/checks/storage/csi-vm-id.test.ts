import assert from "node:assert/strict";
import { clusterWarnings } from "../../../../../stacks/cluster/warnings.ts";
import { deployedIn } from "../../../../../stacks/read/deployed.ts";
import { check, deploy } from "../../plan/images/site.ts";

describe("the VM ID of the volumes of proxmox-csi", () => {
  const node = { overrides: { xcp01: { vmId: 9999 } } };
  const settings = { url: "https://pve.example.net", storageClasses: [{ name: "lvm", storage: "lvm" }] };
  const csi = { addons: { "proxmox-csi": { settings } } };

  function verdict(changes: Record<string, unknown>, deployed = deployedIn({})): string {
    const { problems, plan } = check(changes, {}, deployed);
    const guests = [{ kind: "VM", vmId: 9999, name: "template", host: "pve" }];
    const found = { published: plan.shared, guests, deployed, unfinished: [], heldBecause: "held" };
    const warnings = clusterWarnings("x", plan, found as never);
    const count = (texts: string[]) => texts.filter((text) => text.includes("can delete all volumes")).length;
    return "refuses".repeat(count(problems)) + "warns".repeat(count(warnings));
  }

  it("is refused for a new node of a cluster with such volumes", () => {
    assert.deepEqual([verdict({ ...node, ...csi }), verdict(node)], ["refuses", ""]);
  });

  it("causes a warning for a deployed node, and for another guest", () => {
    assert.deepEqual([verdict({ ...node, ...csi }, deploy(node)), verdict(csi)], ["warns", "warns"]);
  });
});
