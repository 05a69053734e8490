import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { renderOutcome } from "../../../cli/summary/outcome-text.ts";
import { runInLab } from "../support/lab-command.ts";
import { TestSite } from "../support/site.ts";

describe("the review of a new Kubernetes version", function () {
  this.timeout(600_000);
  const site = new TestSite(["shared", "x"], "../test/lab/cases/local-volume");
  const select = (kubernetes: string) =>
    site.edit("shared", ({ releases }) => Object.assign(releases.stable, { kubernetes }));
  const summary = /release stable: Kubernetes 1\.35\.12 -> 1\.36\.8\n +clusters that follow with their next up: x$/m;

  before(async () => {
    await site.deploy("x");
    // The folder only has stack files.
    rmSync(join(site.folder, "Pulumi.yaml"));
  });
  after(() => site.remove());

  /** As in a terminal, where `exec` hides the outputs. */
  async function pulumiPreview(stack: string): Promise<string> {
    const words = ["exec", "pulumi", "preview", "--suppress-outputs", "-s", stack];
    const { code, stdout, stderr } = await runInLab(site.folder, words);
    assert.equal(code, 0, stdout + stderr);
    return stdout + stderr;
  }

  it("has no summary before the edit", async () => {
    assert.doesNotMatch(await pulumiPreview("shared"), /Diagnostics/);
  });

  it("shows both versions and the cluster in the preview of shared", async () => {
    select("1.36.8");
    assert.match(await pulumiPreview("shared"), summary);
    assert.match(renderOutcome(await site.run("preview shared"), site.folder), summary);
  });

  it("names a command in the cluster's preview that shows the whole upgrade", async () => {
    const [, words = ""] =
      /\(Kubernetes 1\.35\.12 -> 1\.36\.8\).*now, run `npx orrery (.*?) --lab/.exec(await pulumiPreview("x")) ?? [];
    assert.match(String((await site.succeed(words)).x?.upgrade), /Kubernetes +1\.35\.12 -> 1\.36\.8/);
  });

  it("names the cluster, not shared, in the command for a skipped version", async () => {
    select("1.37.4");
    assert.match(await pulumiPreview("shared"), /run `npx orrery upgrade x --lab/);
  });
});
