import assert from "node:assert/strict";
import { engineCommandOf } from "../../../../../src/model/engine-command.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { RenamedDependencies } from "../../../../../src/program/guards/flags/renamed-dependencies.ts";

const typeOf = (name) => (name.endsWith("provider") ? "pulumi:providers:test" : "test:index:Thing");
const urn = (name) => urnOf({ project: "orrery", stack: "x" }, [typeOf(name)], name);

/** Registers resources in their order, and returns the names of the refused ones. */
function refusedOf(flags, resources, stored = ["old", "old-part", "old-provider", "other", "user"]) {
  const guard = new RenamedDependencies(engineCommandOf(`up ${flags}`.split(" ")).selection, stored.map(urn));
  const refused = Object.entries(resources).filter(([name, { was, parent, provider, needs = [] }]) => {
    const problem = guard.problemOf({
      urn: urn(name),
      parent: parent ? urn(parent) : "",
      provider: provider ? urn(provider) : "",
      aliases: was ? [{ type: typeOf(name), name: was }] : [],
      dependencies: [parent ?? [], needs].flat().map(urn),
    });
    if (problem) assert.match(problem, new RegExp(`${name} is left out, but depends on .*, which is renamed`));
    return problem;
  });
  return refused.map(([name]) => name).join();
}

describe("a resource that depends on a renamed one", () => {
  const target = "--target **::base";
  const pair = { base: { was: "old" }, user: { needs: ["base"] } };
  const family = { base: { was: "old" }, "base-part": { parent: "base" }, user: { needs: ["base-part"] } };
  const behindOther = { other: {}, ...pair, user: { needs: ["base", "other"] } };
  const provider = { was: "old-provider" };

  for (const [title, flags, resources, refused = "user"] of [
    ["--target", target, pair],
    ["--exclude", "--exclude **::user", pair],
    ["--exclude and its dependents", "--exclude **::user --exclude-dependents", pair],
    ["the dependents of another one", "--exclude **::other --exclude-dependents", behindOther],
    ["a run that renames the parent of its dependency", "--target **::base*", family],
    ["a run that renames its parent", target, family, "base-part"],
    ["any run, if it waits for a provider", "--target **::other", { provider, user: { needs: ["provider"] } }],
  ]) {
    it(`cannot be left out by ${title}`, () => assert.equal(refusedOf(flags, resources), refused));
  }

  for (const [title, flags, resources, stored] of [
    ["the run has both", `${target} --target **::user`, pair],
    ["the run has the dependents", `${target} --target-dependents`, family],
    ["the run has neither", "--target **::other", pair],
    ["the run excludes both as dependents", "--exclude **::base --exclude-dependents", family],
    ["it is new", target, pair, ["old"]],
    ["the other is new, although it has aliases", target, pair, ["user"]],
    ["both are new, and have aliases", target, { ...pair, user: { was: "gone", needs: ["base"] } }, []],
    ["it is a new child", target, { base: { was: "old" }, added: { parent: "base" } }],
    ["the state has the new name", target, pair, ["base", "user"]],
    ["that is only its provider", "--exclude **::user", { provider, user: { provider: "provider" } }],
    ["it is a provider", "--exclude **::old-provider", { base: { was: "old" }, "old-provider": { needs: ["base"] } }],
  ]) {
    it(`passes if ${title}`, () => assert.equal(refusedOf(flags, resources, stored), ""));
  }
});

describe("the objects of a renamed chart, which its provider registers", () => {
  const [chart, secret] = ["kubernetes:helm.sh/v4:Chart", "kubernetes:core/v1:Secret"];
  const of = (name, ...chain) => urnOf({ project: "orrery", stack: "x" }, chain, name);
  const stored = ["old", "other"].flatMap((name) => [of(name, chart), of(`${name}:shop/${name}`, chart, secret)]);
  const problemOf = (flags) =>
    new RenamedDependencies(engineCommandOf(`up ${flags}`.split(" ")).selection, stored).problemOf({
      urn: of("web", chart),
      parent: "",
      provider: "",
      isRemote: true,
      aliases: [{ type: chart, name: "old" }],
      dependencies: [],
    });

  it("cannot be left out", () => {
    for (const flags of ["--target **::web", "--exclude **:Secret::**"])
      assert.match(problemOf(flags), /Secret web:shop\/old is left out, but depends on Chart web/);
  });

  it("pass with their chart, or if it is left out too", () => {
    const lines = [
      "--target **::web**",
      "--target **::web --target-dependents",
      "--exclude **::other**",
      "-t **::other",
    ];
    assert.deepEqual(lines.filter(problemOf), []);
  });
});
