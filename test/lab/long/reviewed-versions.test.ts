import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { runInLab } from "../support/lab-command.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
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
    const output = await pulumiPreview("shared");
    assert.match(output, summary);
    assert.match(output, /^ +shared: releases to update$/m);
    assert.match(renderOutcome(await site.run("preview shared"), site.folder), summary);
  });

  it("shows the whole upgrade in the cluster's preview, without the images that follow from it", async () => {
    const output = await pulumiPreview("x");
    const [, closing = ""] = output.split(/^ +x: \d+ to update$/m);
    assert.match(closing, /run `[^`]*up[^`]* shared[^`]*` first.*release stable: Kubernetes 1\.35\.12 -> 1\.36\.8/s);
    assert.match(closing, /from 1\.35\.12 to 1\.36\.8 cannot be undone/);
    assert.match(
      closing,
      /Kubernetes +1\.35\.12 -> 1\.36\.8.*nodes xcp01, xwk01: new versions, after the upgrade\n\n/s,
    );
  });

  it("plans with a new second release in every preview, and refuses it in `up`", async () => {
    const files = ["shared", "x"].map((stack) => [`Pulumi.${stack}.yaml`, site.read(`Pulumi.${stack}.yaml`)]);
    site.edit("shared", ({ releases }) => {
      releases.next = { ...releases.stable, talos: "v1.14.2" };
    });
    site.edit("x", (config) => Object.assign(config, { release: "next" }));
    const review = await pulumiPreview("x");
    const own = await pulumiCli(site, ["preview", "--stack", "x"]);
    const ownUp = await pulumiCli(site, ["up", "--yes", "--stack", "x"]);
    const { code, stdout: output } = await runInLab(site.folder, ["exec", "pulumi", "up", "--yes", "-s", "x"]);
    for (const [name, text] of files) writeFileSync(join(site.folder, name), text);
    assert.match(review, /release next: new.*Talos +v1\.14\.1 -> v1\.14\.2/s);
    assert.doesNotMatch(review, /^.{300}/m);
    assert.equal(own.code, 0, own.output);
    assert.match(own.output, /release next: new.*cannot be undone.*Talos +v1\.14\.1 -> v1\.14\.2 +2 nodes reboot/s);
    assert.notEqual(ownUp.code, 0);
    assert.match(ownUp.output, /is not published yet/);
    assert.doesNotMatch(ownUp.output, /\d+ updated/);
    assert.notEqual(code, 0);
    assert.match(
      output,
      /Talos v1\.14\.1 -> v1\.14\.2\s+Kubernetes 1\.35\.12 -> 1\.36\.8\s+a drain and a reboot of xcp01, xwk01/,
    );
    assert.match(output, /cannot be undone.*is not published yet/s);
  });

  it("names the cluster, not shared, in the command for a skipped version", async () => {
    select("1.37.4");
    assert.match(await pulumiPreview("shared"), /run `npx orrery upgrade x --lab/);
  });
});

describe("a cluster's preview before the stack shared exists", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/local-volume");
  after(() => site.remove());

  it("says to deploy that stack, and nothing else", async () => {
    rmSync(join(site.folder, "Pulumi.yaml"));
    const { code, stdout, stderr } = await runInLab(site.folder, ["exec", "pulumi", "preview", "-s", "x"]);
    assert.notEqual(code, 0);
    assert.match(stdout + stderr, /deploy it first: .*up.* shared/);
    assert.doesNotMatch(stdout + stderr, /unknown stack|engine broke/);
  });
});
