/**
 * `npm test` compares the lab's API with the real replies in ./fixtures. To add a request, put it into
 * support/scenario.ts, and record the replies again: `ORRERY_PROXMOX_RECORD=1 npm run test:real:proxmox -- replies`.
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { labReplies } from "./support/lab-replies.ts";
import { differences, play } from "./support/scenario.ts";
import { deleteGuests, target } from "./support/suite.ts";

describe("the replies of the hosts", () => {
  after(deleteGuests);

  it("are those of the lab", async () => {
    const { api, hosts, pool, firstVmId, diskStorage, bridge } = target;
    const real = await play(api, { host: hosts[0], pool, vm: `${firstVmId + 900}`, storage: diskStorage.name, bridge });
    if (process.env.ORRERY_PROXMOX_RECORD) {
      writeFileSync(new URL("fixtures/replies.json", import.meta.url), `${JSON.stringify(real, undefined, 2)}\n`);
    }
    assert.deepEqual(differences(await labReplies(), real), []);
  });
});
