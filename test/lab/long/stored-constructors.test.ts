/** The move to `program` from the constructors of version 1.8 that took complete arguments instead of `{ plan }`. */
import assert from "node:assert/strict";
import { types } from "../../../src/model/resource-types.ts";
import { storedSite } from "../support/stored-site.ts";

describe("the stack that the components of 1.8 have stored without a plan", () => {
  const { site, records, interrupted } = storedSite("c23112dd-constructors");
  const resources = () =>
    JSON.parse(site.read(".orrery/lab/state/.pulumi/stacks/orrery/sol.json"))
      .checkpoint.latest.resources.filter(({ custom, type }) => custom && !type.startsWith("pulumi:"))
      .map(({ type, urn, id, created }) => `${type} ${urn} ${id} ${created}`);

  it("deploys through `program`, and keeps each of its resources", async () => {
    const first = resources();
    assert.equal(first.filter((each) => each.startsWith(`${types.vm} `)).length, 2);
    const { sol } = await site.succeed("up sol");
    const now = resources();
    assert.deepEqual(
      first.filter((each) => !now.includes(each)),
      [],
    );
    assert.deepEqual(
      sol.changes.filter(({ operation }) => operation === "replace"),
      [],
    );
    assert.deepEqual([interrupted(), records("helm.install"), records("kubernetes.delete")], [[], [], []]);
    assert.deepEqual(
      sol.summary.nodes.map(({ state }) => state),
      ["ready", "ready"],
    );
  });

  it("has no changes afterwards", async () => {
    assert.deepEqual((await site.succeed("preview sol --only")).sol.changes, []);
  });
});
