import assert from "node:assert/strict";
import { storedSite } from "../support/stored-site.ts";
import { unreviewed } from "../support/stored-suites/unchanged.ts";

describe("a stored site whose hosts have only run the token script of 1.8", () => {
  const { site, interrupted } = storedSite("c23112dd-catalogue");

  it("deploys after one edit, which accepts the token's reach and the free VM ID", async () => {
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox, { deletesFiles: true, lacksPlaceholder: true }));
    site.edit("shared", ({ proxmox }) => proxmox.storages.resources.content.push("images"));
    const stacks = await site.succeed("up sol");
    assert.match(site.read("Pulumi.sol.yaml"), /token-reaches-resources: true/);
    assert.match(site.read("Pulumi.sol.yaml"), /vm-9999-free: true/);
    assert.deepEqual([...Object.values(stacks).flatMap(unreviewed), ...interrupted()], []);
  });
});
