import assert from "node:assert/strict";
import { hasPlannedIdentity } from "../../../../src/proxmox/vms/planned-identity.ts";

describe("a VM without a recorded UUID", () => {
  const node = { macAddresses: ["bc:24:11:10:20:21"] };
  const net0 = "virtio=BC:24:11:10:20:21,bridge=vmbr0,tag=102";
  for (const [situation, config, isOurs] of [
    ["has its planned MAC address", { name: "lunawk01", net0 }, true],
    ["was renamed and has lost its tags", { name: "other", net0 }, true],
    ["has another NIC model", { net0: net0.replace("virtio", "e1000") }, true],
    [
      "only has its name and the cluster's tags",
      { name: "lunawk01", tags: "luna;talos", net0: "virtio=BC:24:11:00:00:01" },
      false,
    ],
    ["has its MAC address on a second NIC", { net1: net0 }, false],
    ["was converted to a template", { net0, template: 1 }, false],
  ] as const) {
    it(`is ${isOurs ? "" : "not "}a node if it ${situation}`, () => {
      assert.equal(hasPlannedIdentity(node, config), isOurs);
    });
  }

  const image = "v1.14.1-ce4c980550dd";
  for (const [situation, template, config, isOurs] of [
    ["has exactly its tags", image, { template: 1, tags: `orrery-template;${image}` }, true],
    ["has the tag with the cluster's ID", image, { template: 1, tags: `orrery-template-101;${image}` }, true],
    [
      "also has the tags of its firewall and its host",
      `${image}-firewall-0a1b2c3d-PVE02`,
      { template: 1, tags: `firewall-0a1b2c3d;host_pve02;orrery-template;${image}` },
      true,
    ],
    ["has the tags, but is an ordinary VM", image, { tags: `orrery-template;${image}` }, false],
    ["has another tag too", image, { template: 1, tags: `mine;orrery-template;${image}` }, false],
    ["only has the tag of the image", image, { template: 1, tags: image }, false],
    ["has another image", image, { template: 1, tags: "orrery-template;v1.14.2-ce4c980550dd" }, false],
    ["has the tag of another cluster", image, { template: 1, tags: `orrery-template-102;${image}` }, false],
    ["has no tags", image, { template: 1 }, false],
  ] as const) {
    it(`is ${isOurs ? "" : "not "}our template if it ${situation}`, () => {
      assert.equal(
        hasPlannedIdentity({ template, ownerTags: ["orrery-template", "orrery-template-101"] }, config),
        isOurs,
      );
    });
  }
});
