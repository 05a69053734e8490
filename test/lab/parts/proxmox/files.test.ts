import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { talosImage } from "../../../../src/lab/proxmox/vm-config.ts";
import { newDataCenter, talosIso, tokens } from "./data-center.ts";

describe("image files of the lab", () => {
  it("are downloaded once to a shared storage", async () => {
    const dataCenter = newDataCenter();
    const { id } = await dataCenter.create(tokens.download, talosIso);
    assert.equal(id, "resources:iso/talos.iso");
    await assert.rejects(
      dataCenter.create(tokens.download, { ...talosIso, nodeName: "pve02" }),
      /refusing to override existing file 'talos.iso'/,
    );
    assert.deepEqual(dataCenter.dataCenter.state.downloads, { "resources:iso/talos.iso": 1 });
  });

  it("are downloaded once per host to a local storage", async () => {
    const dataCenter = newDataCenter();
    for (const nodeName of ["pve01", "pve02"]) {
      await dataCenter.create(tokens.download, { ...talosIso, datastoreId: "local", nodeName });
    }
    assert.deepEqual(dataCenter.dataCenter.state.downloads, {
      "pve01/local:iso/talos.iso": 1,
      "pve02/local:iso/talos.iso": 1,
    });
  });

  it("adopt an existing file if configured to", async () => {
    const dataCenter = newDataCenter();
    await dataCenter.create(tokens.download, talosIso);
    await dataCenter.create(tokens.download, { ...talosIso, overwriteUnmanaged: true });
    assert.equal(dataCenter.calls()["DELETE /nodes/{node}/storage/{storage}/content/{volume}"], 1);
  });

  it("are replaced with another name", async () => {
    const dataCenter = newDataCenter();
    const state = await dataCenter.create(tokens.download, talosIso);
    const { replaces } = await dataCenter.diff(tokens.download, state, { ...talosIso, fileName: "talos-2.iso" });
    assert.deepEqual(replaces, ["fileName"]);
  });

  it("are imported by host and volume", async () => {
    const dataCenter = newDataCenter();
    const state = await dataCenter.create(tokens.download, talosIso);
    const { overwrite: _overwrite, ...known } = talosIso;
    const imported = await dataCenter.read(tokens.download, `pve02/${state.id}`);
    assert.equal(imported?.id, state.id);
    assert.deepEqual(imported?.inputs, { ...known, nodeName: "pve02" });
    assert.equal(await dataCenter.read(tokens.download, "pve02/resources:iso/none.iso"), undefined);
  });

  it("need room", async () => {
    const dataCenter = newDataCenter();
    const storage = dataCenter.dataCenter.state.storages.resources;
    assert.ok(storage);
    storage.sizeGiB = 0.1;
    await assert.rejects(dataCenter.create(tokens.download, talosIso), /has not enough free space/);
  });

  it("are uploaded from the machine that runs the program", async () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-upload-"));
    try {
      const path = join(folder, "talos-v1.11.5-0123456789ab-nocloud-amd64.iso");
      writeFileSync(path, Buffer.alloc(1024));
      const dataCenter = newDataCenter();
      const upload = { datastoreId: "resources", nodeName: "pve01", contentType: "iso", sourceFile: { path } };
      const { id } = await dataCenter.create(tokens.upload, upload);
      assert.equal(id, "resources:iso/talos-v1.11.5-0123456789ab-nocloud-amd64.iso");
      await assert.rejects(
        dataCenter.create(tokens.upload, { ...upload, sourceFile: { path: join(folder, "none.iso") } }),
        /none.iso: no such file or directory/,
      );
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  const refused: [string, Record<string, unknown>, string][] = [
    [
      "a URL with another scheme",
      { url: "ftp://example.net/x.iso" },
      "url: is not valid (expected a URL with http:// or https://)",
    ],
    ["half a checksum", { checksum: "00" }, "checksum: must be given with checksumAlgorithm"],
  ];
  for (const [what, changes, message] of refused) {
    it(`are rejected with ${what}`, () => {
      assert.deepEqual(newDataCenter().check(tokens.download, { ...talosIso, ...changes }).failures, [message]);
    });
  }

  const images: [string, ReturnType<typeof talosImage>][] = [
    [
      "https://factory.talos.dev/image/00ff/v1.12.0-beta.1/nocloud-amd64.iso",
      { schematic: "00ff", talosVersion: "v1.12.0-beta.1", platform: "nocloud" },
    ],
    [
      "resources:iso/talos-v1.11.5-00ff-metal-arm64.iso",
      { schematic: "00ff", talosVersion: "v1.11.5", platform: "metal" },
    ],
    ["resources:iso/debian-13.iso", undefined],
  ];
  for (const [text, image] of images) {
    it(`identify the boot image from ${text}`, () => assert.deepEqual(talosImage(text), image));
  }
});
