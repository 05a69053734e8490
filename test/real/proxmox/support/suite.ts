import assert from "node:assert/strict";
import type { Open } from "./client.ts";
import { configurationOf } from "./configuration.ts";
import { RealSite } from "./site.ts";
import { target as findTarget, guestsOf } from "./target.ts";

export const target = await findTarget();

/** Like `describe`, for tests that need an administrator because they change the whole data center. */
export const describeWithAdmin = target.admin ? describe : describe.skip;

/**
 * Returns a site for the current suite. After its tests, all stacks are destroyed, and the hosts must have the same
 * configuration as before them. Register hooks that prepare the hosts before this call, and those that undo it after it.
 */
export function siteOfSuite(stacks = ["shared", "luna"]): RealSite {
  const site = new RealSite(target, stacks);
  process.once("exit", () => site.files.remove());
  let original: Open;
  before("reads the configuration of the hosts", async () => {
    original = await configurationOf(target);
    await site.open();
  });
  after("destroys everything, and leaves nothing", async () => {
    if (!site.environment) return;
    try {
      await site.succeed("destroy --yes");
      assert.deepEqual(await configurationOf(target), original);
    } finally {
      await site.environment.close();
      await deleteGuests();
    }
  });
  return site;
}

/** Deletes the VMs with the test's IDs. No other guest had one when the test started. */
export async function deleteGuests(): Promise<void> {
  const { api, admin = api } = target;
  for (const { node, vmid } of await guestsOf(target)) {
    await admin.change("POST", `/nodes/${node}/qemu/${vmid}/status/stop`);
    await admin.change("DELETE", `/nodes/${node}/qemu/${vmid}?purge=1`);
  }
}
