import assert from "node:assert/strict";
import { TestSite } from "../support/site.ts";

describe("a new Ceph cluster without OSDs in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/ceph-on-default-workers");
  after(() => site.remove());
  const setValues = (values) => site.edit("x", ({ addons }) => Object.assign(addons["rook-ceph-cluster"], { values }));

  it("fails the first up, and later ones warn until it is repaired", async () => {
    setValues({ cephClusterSpec: { storage: { useAllNodes: false } } });
    const { stacks } = await site.run("up x");
    assert.match(
      JSON.stringify(stacks.at(-1).failure),
      /Ceph has not started .*0 of its OSDs run, and its pools need 2/,
    );
    setValues({});
    assert.match((await site.succeed("up x --only")).x.warnings.join("\n"), /Ceph accepts no writes/);
    assert.deepEqual((await site.succeed("up x --only")).x.warnings, []);
  });
});
