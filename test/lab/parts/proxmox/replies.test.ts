/** The files in ./recorded have the replies of Proxmox VE 9.2, and the requests and actions that caused them. */
import assert from "node:assert/strict";
import recordedDisks from "./recorded/disk-work.json" with { type: "json" };
import { labDiskWork } from "./recorded/lab-disk-work.ts";
import { labReplies } from "./recorded/lab-replies.ts";
import recorded from "./recorded/replies.json" with { type: "json" };
import { differences } from "./recorded/scenario.ts";

describe("the API of the lab's Proxmox VE", () => {
  it("gives the replies that were recorded on real hosts", async () => {
    assert.deepEqual(differences(await labReplies(), recorded), []);
  });

  it("show the same disks as real hosts after moves, migrations and a restore", async () => {
    assert.deepEqual(await labDiskWork(), recordedDisks);
  });
});
