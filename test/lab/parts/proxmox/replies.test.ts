import assert from "node:assert/strict";
import recorded from "../../../proxmox/fixtures/replies.json" with { type: "json" };
import { labReplies } from "../../../proxmox/support/lab-replies.ts";
import { differences } from "../../../proxmox/support/scenario.ts";

describe("the API of the lab's Proxmox VE", () => {
  it("gives the replies that were recorded on real hosts", async () => {
    assert.deepEqual(differences(await labReplies(), recorded), []);
  });
});
