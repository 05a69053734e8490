import assert from "node:assert/strict";
import { TestSite } from "../support/site.ts";

describe("the upgrade of Rook from 1.19 to 1.20 in the lab", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/ceph-on-default-workers");
  after(() => site.remove());
  const setDefaults = (defaults: string): void =>
    site.edit("shared", ({ releases }) => Object.assign(Object(releases).stable, { defaults }));
  const drivers = () =>
    Object.values(site.world().parts.kubernetes?.clusters ?? {})
      .flatMap(({ objects }) => Object.values(objects))
      .filter(({ kind }) => kind === "Driver");

  it("updates the drivers that Rook has created, without `adopt`", async () => {
    setDefaults("v1.4");
    await site.succeed("up x");
    const before = drivers().map(({ metadata }) => metadata.uid);
    setDefaults("v1.5");
    await site.succeed("up x");
    assert.deepEqual(
      drivers().map(({ metadata, spec }) => [metadata.uid, spec.clusterName, spec.nodePlugin.serviceAccountName]),
      ["rbd", "cephfs"].map((type, index) => [before[index], "rook-ceph", `${type}-nodeplugin-sa`]),
    );
  });
});
