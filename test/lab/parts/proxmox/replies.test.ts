import assert from "node:assert/strict";
import recordedDisks from "../../../real/proxmox/fixtures/disk-work.json" with { type: "json" };
import recorded from "../../../real/proxmox/fixtures/replies.json" with { type: "json" };
import { labDiskWork } from "../../../real/proxmox/support/lab-disk-work.ts";
import { labReplies } from "../../../real/proxmox/support/lab-replies.ts";
import { differences } from "../../../real/proxmox/support/scenario.ts";

describe("the API of the lab's Proxmox VE", () => {
  it("gives the replies that were recorded on real hosts", async () => {
    assert.deepEqual(differences(await labReplies(), recorded), []);
  });

  it("show the same disks as real hosts after moves, migrations and a restore", async () => {
    assert.deepEqual(await labDiskWork(), recordedDisks);
  });
});
