import assert from "node:assert/strict";
import { unusedImageNotices, unusedImages } from "../../../../../src/cli/run/images/unused-images.ts";
import { filesInDrivesOf } from "../../../../../src/proxmox/vms/vm-drive.ts";

describe("boot images of former releases", () => {
  it("are unused if no VM has them in its drive", () => {
    const retired = ["stable v1.11.5-a1b2c3d4e5f6", "old v1.11.4-0123456789ab", "arm v1.11.5-a1b2c3d4e5f6-arm64"];
    const files = ["resources:iso/talos-v1.11.5-a1b2c3d4e5f60000-nocloud-amd64.iso", "none"];
    assert.deepEqual(unusedImages(retired, files), ["v1.11.4-0123456789ab"]);
  });

  it("are not reported without an answer from Proxmox VE", async () => {
    const engine = { folders: { project: import.meta.dirname } };
    const run = {
      context: { engine, selection: { ignored: [], files: { shared: { proxmox: { hosts: { pve01: {} } } } } } },
    };
    assert.deepEqual(
      await unusedImageNotices(run, { retiredReleases: { "old v1.11.4-0123456789ab": {} } }, "prune"),
      [],
    );
  });

  it("can be in the drive of a VM that cannot be read", async () => {
    const image = `local:iso/talos-v1.11.4-${"0".repeat(64)}-nocloud-amd64.iso`;
    const read = (config: () => object) => {
      const call = async (_: string, path: string) => {
        if (path === "/nodes") return [{ node: "a", status: "online" }];
        if (path.startsWith("/cluster/resources")) return [{ type: "qemu", vmid: 200, node: "a", status: "running" }];
        return path.startsWith("/access/permissions") ? { "/vms": { "VM.Audit": 1 } } : config();
      };
      return filesInDrivesOf([], { call });
    };
    const { files, isComplete } = await read(() => ({ ide2: `${image},media=cdrom` }));
    assert.deepEqual([files[0], isComplete], [image, true]);
    assert.deepEqual(await read(() => assert.fail("timeout")), { files: [], isComplete: false });
  });
});
