import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { foldersOf } from "../../fleet/project/folders.ts";
import { Cluster, type ClusterArgs } from "../../stacks/public.ts";
import { withPulumi } from "./support/automation.ts";
import { TestSite } from "./support/site.ts";

describe("a program of the Automation API that does not wait for its Cluster", () => {
  const site = new TestSite(["shared"]);
  const folder = foldersOf(site.folder, true).work;
  const args: ClusterArgs = { id: 102, release: "stable", network: { mode: "vlan" } };
  const preview = (program: () => Promise<object>) =>
    withPulumi(site, "luna", (stack, options) => stack.preview({ ...options, program }));

  before(async () => {
    writeFileSync(join(site.folder, "Pulumi.luna.yaml"), "config:\n  shop:size: large\n");
    await site.succeed("up shared");
  });
  after(() => site.remove());

  it("reports its own error without a warning of Node.js", async () => {
    const warnings: string[] = [];
    const note = ({ name }: Error) => void warnings.push(name);
    process.on("warning", note);
    try {
      const errors = await preview(async () => {
        new Cluster("luna", args, { folder });
        throw new Error("the shop is closed");
      });
      assert.match(errors.join(), /the shop is closed/);
      assert.ok(!warnings.includes("PromiseRejectionHandledWarning"));
    } finally {
      process.off("warning", note);
    }
  });
});
