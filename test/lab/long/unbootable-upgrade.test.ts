import assert from "node:assert/strict";
import { setTalos, siteBeforeUpgrade } from "../support/common-sites.ts";

describe("an upgrade to a system whose kernel does not boot, in the lab", () => {
  const site = siteBeforeUpgrade();
  after(() => site.remove());

  const machines = () => Object.values(site.world().parts.talos?.machines ?? {});
  const systems = () => machines().map(({ phase, installed }) => `${phase} ${installed?.talosVersion}`);

  it("stops at that node, and names steps that lead back", async () => {
    await site.deploy("luna");
    site.changeWorld(({ parts }) => {
      const worker = parts.talos?.machines["vm/102021"] ?? assert.fail("no worker");
      worker.bootFault = { talosVersion: "v1.14.1", reason: "panic", isPanic: true };
    });
    setTalos(site, "v1.14.1");
    const { stacks } = await site.run("up luna", undefined, { previewFirst: false });
    assert.match(JSON.stringify(stacks.at(-1)?.failure), /lunawk01 does not return to the previous one automatically/);
    assert.deepEqual(systems().sort(), ["booting v1.14.1", "running v1.14.1"]);

    setTalos(site, "v1.14.0");
    await site.succeed("up shared");
    await site.replace("luna", "lunawk01");
    await site.succeed("up luna --only");
    assert.deepEqual(systems(), ["running v1.14.0", "running v1.14.0"]);
  });
});
