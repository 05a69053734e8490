import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ComponentResource } from "@pulumi/pulumi";
import { foldersOf } from "../../../src/cli/project/folders.ts";
import { Cluster, type ClusterArgs } from "../../../src/program/public.ts";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

describe("a program of the Automation API that does not wait for its Cluster", () => {
  const site = new TestSite(["shared"]);
  const folder = foldersOf(site.folder, true).work;
  const args: ClusterArgs = { id: 102, release: "stable", network: { mode: "vlan" } };

  /** Returns the errors of a preview, and checks that Node.js prints no warning about rejections. */
  async function errorsOf(program: () => Promise<void>): Promise<string> {
    const warnings: string[] = [];
    const note = ({ name }: Error) => void warnings.push(name);
    process.on("warning", note);
    try {
      const errors = await withPulumi(site, "luna", (stack, options) => stack.preview({ ...options, program }));
      assert.doesNotMatch(warnings.join(), /PromiseRejectionHandledWarning/);
      return errors.join();
    } finally {
      process.off("warning", note);
    }
  }

  before(async () => {
    writeFileSync(join(site.folder, "Pulumi.luna.yaml"), "config:\n  shop:size: large\n");
    await site.deploy("shared");
  });
  after(() => site.remove());

  it("reports its own error without a warning of Node.js", async () => {
    const errors = await errorsOf(async () => {
      new Cluster("luna", args, { folder });
      throw new Error("the shop is closed");
    });
    assert.match(errors, /the shop is closed/);
  });

  it("reports a refusal once, whether or not the program returns the cluster's outputs", async () => {
    const luna = () => new Cluster("luna", { ...args, id: 0 }, { folder });
    for (const program of [async () => void luna(), () => luna().outputs]) {
      const errors = await withPulumi(site, "luna", (stack, options) => stack.preview({ ...options, program }));
      assert.equal(errors.join().match(/arguments of Cluster: id: /g)?.length, 1, errors.join("\n"));
    }
  });

  it("reports the error of the cluster without a warning, while an earlier call is still open", async () => {
    const errors = await errorsOf(async () => {
      new ComponentResource("shop:index:Shop", "shop");
      new Cluster("luna", { ...args, id: 0 }, { folder });
    });
    assert.match(errors, /arguments of Cluster: id: /);
  });
});
