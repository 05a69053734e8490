/** `drift` names the command of Orrery after which an `up` is due. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { importOf } from "../support/import.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { TestSite } from "../support/site.ts";

describe("the cause of drift", function () {
  this.timeout(900_000);
  const site = new TestSite();
  const run = (line: string, code = 0) => runCommand(site, code, ...line.split(" "));

  before(async () => {
    site.edit("luna", (config) =>
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons: {} }),
    );
    await site.succeed("up luna");
  });
  after(() => site.remove());

  it("is the import until the first `up`, which counts as not deployed yet", async () => {
    rmSync(join(site.folder, ".orrery/lab/state/.pulumi/stacks/orrery/luna.json"));
    await importOf(site, "luna");
    const { drift, undeployed } = await run("drift luna --allow-undeployed");
    assert.deepEqual(undeployed, drift);
    assert.match(drift.join("\n"), /^luna: Release luna-cilium was imported; .* run `.* up luna( --lab)?[^`]*`$/);
    await site.succeed("up luna --only");
    assert.deepEqual((await run("drift luna")).drift, []);
  });

  it("is the restore of an older snapshot, but only until the next `up`", async () => {
    const { snapshot } = await run("backup luna");
    const manifests = [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "later", namespace: "notes" } }];
    site.edit("luna", ({ addons }) => Object.assign(addons, { notes: { namespace: "notes", manifests } }));
    await site.succeed("up luna --only");
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01"], "delete"));
    await site.run("up luna --only");
    await run(`restore luna --from ${snapshot}`);
    const restored = (await run("drift luna --allow-undeployed", 3)).drift.join("\n");
    assert.match(restored, /later is missing; etcd was restored after the last `up`; .* up luna --refresh/);
    assert.doesNotMatch(restored, /outside of Orrery/);

    await site.succeed("up luna --only --refresh");
    await byHand(site, "luna", async ({ api }) => api.delete("v1", "ConfigMap", "later", "notes"));
    const { drift } = await run("drift luna", 3);
    assert.match(drift.join("\n"), /^[^\n]*later is missing; it was changed outside of Orrery;[^\n]*$/);
  });
});
