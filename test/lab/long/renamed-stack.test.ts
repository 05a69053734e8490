/** Follows "Rename a cluster" in docs/clusters.md. */
import assert from "node:assert/strict";
import { renameSync } from "node:fs";
import { join } from "node:path";
import { twoNodeSite } from "../support/common-sites.ts";
import { withPlainStack } from "../support/plain-stack.ts";

describe("renaming the stack of a deployed cluster", function () {
  this.timeout(600_000);
  const site = twoNodeSite();
  let mark: number;

  const renameFile = (from: string, to: string) =>
    renameSync(join(site.folder, `Pulumi.${from}.yaml`), join(site.folder, `Pulumi.${to}.yaml`));

  async function refusalOf(stack: string): Promise<string> {
    const { stacks } = await site.run(`up ${stack}`);
    const causes = stacks.flatMap(({ failure }) => failure?.causes ?? []);
    return causes.map(({ message }) => message).join("\n");
  }

  before(async () => {
    await site.deploy("luna");
    mark = site.mark();
  });
  after(() => site.remove());

  it("is refused if only the file has a new name", async () => {
    renameFile("luna", "mars");
    const refusal = await refusalOf("mars");
    renameFile("mars", "luna");
    assert.match(refusal, /the VM ID of marscp01 is used by the VM "lunacp01"/);
  });

  it("asks for the cluster's name after `pulumi stack rename`", async () => {
    await withPlainStack(site.folder, "luna", {}, (stack) => stack.run(["stack", "rename", "moon"]));
    // In the lab, Pulumi only renames a copy of the file.
    renameFile("luna", "moon");
    assert.match(await refusalOf("moon"), /if you have only renamed the stack, set name to luna/);
  });

  it("changes nothing once the file has that name", async () => {
    site.edit("moon", (config) => Object.assign(config, { name: "luna" }));
    assert.equal((await site.succeed("up moon")).moon?.result, "unchanged");
    assert.deepEqual(site.recordsSince(mark), []);
  });
});
