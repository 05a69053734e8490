import assert from "node:assert/strict";
import { parse } from "yaml";
import { labArguments, withSettings } from "../../../src/cli/access/lab-pulumi.ts";

describe("Pulumi's commands for configuration and stacks in the lab", () => {
  const source = `encryptionsalt: real
config:
  token: { secure: real }
  cluster:
    # Three is enough.
    workers: { wk: { count: 3 } }
    contacts: [a]   # on call
    labels: &labels { a: b }
    tags: *labels
`;
  function saved(change: (config) => unknown): string {
    const copy = () => ({ ...JSON.parse(JSON.stringify(parse(source).config)), token: { secure: "lab" } });
    const changed = copy();
    change(changed);
    return withSettings("Pulumi.x.yaml", source, copy(), changed);
  }

  it("change only the line of a setting", () => {
    assert.equal(
      saved(({ cluster }) => cluster.workers.wk.count++),
      source.replace("3", "4"),
    );
    assert.equal(
      saved(({ cluster }) => delete cluster.contacts),
      source.replace(/.*contacts.*\n/, ""),
    );
    assert.equal(
      saved((config) => Object.assign(config, { mode: "no" })),
      `${source}  mode: "no"\n`,
    );
  });

  it("leave the user's secrets alone, and add none of the lab", () => {
    assert.equal(
      saved((config) => Object.assign(config, { token: { secure: "b" }, new: { secure: "c" } })),
      source,
    );
    assert.equal(
      saved((config) => delete config.token),
      source,
    );
    assert.throws(() => saved((config) => Object.assign(config, { token: "a" })), /does not overwrite your secret/);
    assert.throws(() => saved(({ cluster }) => Object.assign(cluster, { a: { secure: "b" } })), /needs its own key/);
  });

  it("do not change a second setting through an anchor", () => {
    for (const key of ["labels", "tags"]) {
      assert.throws(
        () => saved(({ cluster }) => Object.assign(cluster[key], { a: "c" })),
        /anchor; edit Pulumi.x.yaml/,
      );
    }
  });

  it("create no stack whose file the next command would remove", () => {
    assert.throws(
      () => labArguments([], { command: "stack", words: ["init", "y"] }, ["x"], ""),
      /create Pulumi.y.yaml first/,
    );
  });
});
