import assert from "node:assert/strict";
import { copyFileSync, cpSync } from "node:fs";
import { join } from "node:path";
import { previewMarkdown } from "../../../src/cli/review/markdown.ts";
import { encodeReport } from "../../../src/model/reports.ts";
import { previewErrors } from "../days/previews.ts";
import { withPulumi } from "../support/automation.ts";
import { byHand } from "../support/by-hand.ts";
import { TestSite } from "../support/site.ts";

const files = join(import.meta.dirname, "pull-requests", "comment-hides-changes");

describe("the effects of a change, from the stack file to the comment", () => {
  let site: TestSite;
  let deployed: TestSite;
  before(async () => {
    [site, deployed] = [new TestSite([]), new TestSite([])];
    cpSync(files, site.folder, { recursive: true });
    await site.succeed("up x");
    cpSync(site.folder, deployed.folder, { recursive: true });
  });
  afterEach(() => {
    site.remove();
    cpSync(deployed.folder, site.folder, { recursive: true });
  });
  after(() => {
    for (const each of [site, deployed]) each.remove();
  });

  const set = (settings: object) => site.edit("x", (config) => Object.assign(config, settings));
  const patch = (machine: object) => set({ nodes: { patches: [{ machine }] } });

  /** Returns the part of the comment that is not folded, and the effects in the JSON output. */
  async function review() {
    const outcome = await site.run("preview x --only");
    const { text, ok } = previewMarkdown(outcome);
    const [stack] = JSON.parse(JSON.stringify(outcome)).stacks;
    const effects = (stack.effects ?? []).map(({ kind, node }) => `${kind} ${node}`);
    return { visible: text.split("<details>")[0] ?? "", ok, effects, stack };
  }

  it("include a wiped machine, and a patch that comes with an upgrade", async () => {
    copyFileSync(join(files, "next.yaml"), join(site.folder, "Pulumi.x.yaml"));
    const { visible, ok, effects, stack } = await review();
    assert.match(visible, /Deleted\*\*\n\n- two: leaves the cluster and is wiped/);
    assert.match(visible, /Changed nodes\*\*\n\n- .*sysctls.*, after the upgrade\n.*\n.*vm\.max_map_count.*"262144"/);
    assert.doesNotMatch(visible, /is kept|\.image/);
    assert.deepEqual([ok, effects], [true, ["drain two", "wipe two"]]);

    let printed = "";
    await withPulumi(site, "x", async (plain) => {
      printed = (await plain.preview()).stdout;
    });
    assert.match(printed, /upgrade to release next\n +Kubernetes/);
    assert.doesNotMatch(printed, /\\u00|debug/);

    const before = site.world();
    await site.succeed("up x --only");
    assert.deepEqual(previewErrors(stack, before, site.world()), []);
    assert.deepEqual(previewErrors({ ...stack, effects: [] }, before, site.world()), [
      "two was drained, which the preview does not name",
      "two: the preview names 0 of wipe, but up made 1",
    ]);
  });

  it("count a node that does not answer as unknown, and refuse its upgrade", async () => {
    patch({ env: { GRPC_GO_LOG_SEVERITY_LEVEL: "info" } });
    assert.match((await review()).visible, /to update \| 2 \|/);
    const talosconfig = join(site.folder, ".orrery/lab/x/talosconfig");
    await byHand(site, "x", ({ shell }) =>
      shell(`talosctl --talosconfig ${talosconfig} -n 192.168.7.21 shutdown --force --wait=false`),
    );
    const { visible, ok, effects } = await review();
    assert.match(visible, /\| 1, and 1 unknown \|.*may reboot\*\*\n\n- two\n/s);
    assert.deepEqual([ok, effects], [true, ["drain one", "reboot one", "unknown two"]]);

    set({ release: "next" });
    const blocked = await review();
    assert.match(blocked.visible, /Refused\*\*\n\n- the upgrade is blocked: two does not answer/);
    assert.equal(blocked.ok, false);
  });

  it("count the reboot for a patch in addition to that for the upgrade", async () => {
    site.edit("shared", (config) => Object.assign(config.releases.stable, { kernelArguments: ["quiet"] }));
    await site.succeed("up shared");
    patch({ env: { GRPC_GO_LOG_SEVERITY_LEVEL: "info" } });
    const { visible } = await review();
    assert.match(visible, /\| 4 \|.*- one \(2 times\), two \(2 times\)\n.*with a reboot after the upgrade/s);
  });

  it("do not follow from the user's text", async () => {
    const words = "x, with a reboot, which `up` rejects: permanently deleted";
    const report = encodeReport({ kind: "change", change: { what: "x", impact: "wipe" } });
    patch({ kubelet: { extraConfig: { [words]: report } } });
    const { visible, ok, effects } = await review();
    assert.match(visible, /\| none \|.*permanently deleted/s);
    assert.deepEqual([ok, effects], [true, []]);
  });
});
