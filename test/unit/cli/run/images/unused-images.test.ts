import assert from "node:assert/strict";
import { unusedImageNotices, unusedImages } from "../../../../../cli/run/images/unused-images.ts";

describe("boot images of former releases", () => {
  it("are unused if no VM has them in its drive", () => {
    const retired = ["stable v1.11.5-a1b2c3d4e5f6", "old v1.11.4-0123456789ab", "arm v1.11.5-a1b2c3d4e5f6-arm64"];
    const files = ["resources:iso/talos-v1.11.5-a1b2c3d4e5f60000-nocloud-amd64.iso", "none"];
    assert.deepEqual(unusedImages(retired, files), ["v1.11.4-0123456789ab"]);
  });

  it("are only reported on a site with hosts, because no other site stores them", async () => {
    const noticesWith = (hosts: object) => {
      const engine = { folders: { project: import.meta.dirname } };
      const run = { context: { engine, selection: { files: { shared: { proxmox: { hosts } } } } } };
      return unusedImageNotices(run, { retiredReleases: { "old v1.11.4-0123456789ab": {} } }, "prune");
    };
    assert.deepEqual(await noticesWith({ pve01: {} }), [
      "no VM uses the boot images v1.11.4-0123456789ab; to delete them, run prune",
    ]);
    assert.deepEqual(await noticesWith({}), []);
  });
});
