import assert from "node:assert/strict";
import { TestSite } from "../support/site.ts";

describe("Spegel in the lab", () => {
  it("restarts after the last node has a new mirror, because Talos deletes its files", async function () {
    this.timeout(600_000);
    const site = new TestSite();
    try {
      const nodes = { controlPlanes: { count: 1 }, workers: { wk: { count: 3 } } };
      site.edit("luna", (config) => Object.assign(config, nodes, { addons: { spegel: true } }));
      await site.deploy("luna");
      const mark = site.mark();
      const registryMirrors = { "docker.io": ["https://mirror.example.net"] };
      site.edit("luna", (config) => Object.assign(config, { machine: { registryMirrors } }));
      await site.succeed("up luna --only");
      const changes = site.recordsSince(mark).filter(({ kind }) => ["node.configure", "helm.upgrade"].includes(kind));
      assert.deepEqual(
        changes.map(({ subject }) => subject),
        ["lunacp01", "lunawk01", "lunawk02", "lunawk03", "spegel/spegel"],
      );
    } finally {
      site.remove();
    }
  });
});
