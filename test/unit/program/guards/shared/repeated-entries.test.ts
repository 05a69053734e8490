import assert from "node:assert/strict";
import { extensionHazards, repeatedDevices } from "../../../../../src/program/guards/shared/repeated-entries.ts";
import { sharedWith } from "../../plan/images/site.ts";

describe("repeated entries of the stack shared", () => {
  it("include a device in two mappings, also as a function of a card", () => {
    assert.deepEqual(
      repeatedDevices(sharedWith()).map(({ path }) => path),
      ["proxmox.pciMappings.card[0]", "proxmox.usbMappings.zigbee[0]"],
    );
  });

  const crun = { name: "siderolabs/crun", image: "ghcr.io/siderolabs/crun:1" };
  const own = { name: "frr", image: "example.net/extensions:frr" };
  const releases = (extensions: object[], customExtensions: object[] = []) =>
    sharedWith({ image: { source: "imager", repository: "example.net/talos" }, extensions, customExtensions }).releases;

  for (const [message, wrong] of Object.entries({
    "lists the extension siderolabs/crun again": releases([crun, crun]),
    "is the image of siderolabs/crun, not of siderolabs/zfs": releases([{ ...crun, name: "siderolabs/zfs" }, crun]),
    "is the image of frr, not of lldp": releases([], [own, { ...own, name: "lldp" }]),
  })) {
    it(`are refused unless they are published: ${message}`, () => {
      const found = (published: typeof wrong) =>
        extensionHazards(wrong, published).map(({ problem, isNew }) => [problem.message, isNew]);
      assert.deepEqual(found(releases([crun])), [[message, true]]);
      assert.deepEqual(found(wrong), [[message, false]]);
    });
  }

  it("do not include mirrors, other tags and disabled extensions", () => {
    const custom = [own, { ...own, enabled: false }, { name: "lldp", image: "example.net/extensions:lldp" }];
    assert.deepEqual(extensionHazards(releases([{ ...crun, image: "example.net/talos-crun:1" }], custom), {}), []);
  });
});
