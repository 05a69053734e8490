import assert from "node:assert/strict";
import { previewMarkdown } from "../../../src/cli/review/markdown.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { pulumiCli } from "../support/pulumi-cli.ts";
import { silent, TestSite } from "../support/site.ts";

describe("the risks that a preview names", () => {
  let site: TestSite;

  before(async () => {
    site = new TestSite();
    site.edit("luna", (config) =>
      Object.assign(config, { controlPlanes: { count: 1, watchdog: true }, workers: {}, addons: {}, labels: {} }),
    );
    await site.deploy("luna");
  });
  after(() => site.remove());

  it("include an override, which is new until an up without other changes has stored it", async () => {
    site.edit("luna", (config) => Object.assign(config, { rollout: { storageChecks: false } }));
    const added = await site.run("preview luna --only");
    assert.equal(added.stacks[0]?.result, "unchanged");
    assert.match(previewMarkdown(added).text, /^## Orrery: ⚠️ check the overrides of luna\n.*only 1 new override/s);
    const { diagnostics } = await pulumiCli(site, ["preview", "--stack", "luna"]);
    assert.match(diagnostics, /in force:\n +`rollout.storageChecks: false` \(new\)/);

    await site.run("up luna --only", silent, { skipUpToDate: true });
    const skipped = await site.run("preview luna --only", silent, { skipUpToDate: true });
    assert.ok(skipped.stacks[0]?.upToDate);
    assert.match(previewMarkdown(skipped).text, /^## Orrery: no changes\n.*`rollout.storageChecks: false` allows/s);
    assert.deepEqual((await site.succeed("status luna")).luna?.overrides, skipped.stacks[0].overrides);
  });

  it("include the devices that leave the stack file, while one that was added by hand stays", async () => {
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 } }));
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox.vms[102_011].config, { usbs: [{ host: "1-2" }] }));
    const outcome = await site.run("preview luna --only --refresh");
    const lost = outcome.stacks[0]?.effects?.filter(({ kind }) => kind === "device-loss");
    assert.deepEqual(
      lost?.map(({ text }) => text),
      ["the VM of lunacp01 loses the device watchdog (model=i6300esb); to keep it, set it in the node's `watchdog`"],
    );
    assert.match(renderOutcome(outcome, site.folder), /device loss: the VM of lunacp01 loses the device watchdog/);
    assert.match(previewMarkdown(outcome).text, /Deleted\*\*\n\n- .* watchdog /);
  });
});
