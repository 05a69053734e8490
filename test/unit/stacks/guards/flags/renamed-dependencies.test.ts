import assert from "node:assert/strict";
import { engineCommandOf } from "../../../../../model/engine-command.ts";
import { urnOf } from "../../../../../model/urn.ts";
import { RenamedDependencies } from "../../../../../stacks/guards/flags/renamed-dependencies.ts";

const urn = (name) => urnOf({ project: "orrery", stack: "x" }, ["test:index:Thing"], name);

/** Registers `base` and `user`, which depends on it. The state has them as `old` and `user`. */
function problemOf(line, { base = { hasAliases: true }, stored = ["old", "user"], before = [] } = {}) {
  const guard = new RenamedDependencies(engineCommandOf(line.split(" ")).selection, stored.map(urn));
  const register = (name, more) =>
    guard.problemOf({ urn: urn(name), parent: "", hasAliases: false, dependencies: [], ...more });
  for (const name of before) register(name, { hasAliases: true });
  assert.equal(register("base", base), undefined);
  return register("user", { dependencies: [urn("base")] });
}

describe("a resource that depends on a renamed one", () => {
  const target = "up --target **::base";

  it("cannot be left out of the run that renames it", () => {
    for (const line of [target, "up --exclude **::user"])
      assert.match(problemOf(line), /user is left out, but depends on .*base, which is renamed/);
    assert.ok(problemOf(target, { base: { parent: urn("component") }, before: ["component"] }));
  });

  it("passes if the run has both, or not the renamed one", () => {
    for (const line of [`${target} --target-dependents`, `${target} --target **::user`, "up --target **::other"])
      assert.equal(problemOf(line), undefined);
  });

  it("passes if either is new, or the state has the new name", () => {
    for (const options of [{ base: {} }, { stored: ["old"] }, { stored: ["base", "user"] }])
      assert.equal(problemOf(target, options), undefined);
  });
});
