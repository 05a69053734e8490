import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { FileState } from "../../../src/lab/proxmox/state.ts";
import { TestSite } from "../support/site.ts";

describe("files with the names of boot images in the lab", () => {
  const site = new TestSite(["shared"], "frr");
  const files = () => site.world().parts.proxmox?.files ?? assert.fail();
  const setFiles = (files: Record<string, FileState>) =>
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? assert.fail(), { files }));
  let own: Record<string, FileState>;

  before(async () => {
    site.edit("shared", (config) => delete Object.assign(config, { retiredImages: "remove" }).sdn);
    site.addCandidate();
    await site.succeed("up shared");
    own = files();
    rmSync(join(site.folder, ".orrery/lab/state"), { recursive: true });
  });
  after(() => site.remove());

  for (const [source, version, refusal] of [
    [
      "an Image Factory",
      "v1.12.0",
      /checksum mismatch: got '\w+' != expect '\w+', aborting.*rename or delete the file/,
    ],
    ["the imager", "v1.11.5", /the file resources:iso\/talos-v1\.11\.5-\S+ already exists on pve01 with other content/],
  ] as const) {
    it(`are neither overwritten, adopted nor deleted if they differ from the image of ${source}`, async () => {
      const id = Object.keys(own).find((each) => each.includes(version)) ?? assert.fail();
      const foreign = { [id]: { contentType: "iso", sizeMiB: 700 } };
      setFiles(foreign);
      await assert.rejects(site.succeed("up shared"), refusal);
      await site.succeed("destroy shared --yes");
      assert.deepEqual(files(), foreign);
    });
  }

  it("are used if they are the same images, and none is downloaded again", async () => {
    setFiles(own);
    const mark = site.mark();
    await site.succeed("up shared");
    assert.deepEqual([files(), site.recordsSince(mark, "file.downloaded")], [own, []]);
  });
});
