import assert from "node:assert/strict";
import { engineCommandOf } from "../../../../../src/model/engine-command.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { ExcludedCreations } from "../../../../../src/program/guards/flags/excluded-creations.ts";

const urn = (name: string): string =>
  urnOf({ project: "orrery", stack: "x" }, [name === "provider" ? "pulumi:providers:aws" : "aws:s3:Bucket"], name);

describe("a run with --exclude", () => {
  // The flags, a chain in which each resource depends on the one before it, and the one that is refused.
  for (const [flags, chain, refused] of [
    ["-x **::new1", "new1 new2", "new2"],
    ["-x **::new1", "new1 old1", "old1"],
    ["-x **::new1", "old1 new2 new1"],
    ["-x **::old1", "old1 new1 old2"],
    ["-x **::new*", "new1 new2"],
    ["-x **::*1", "new1 old1 new2"],
    ["-x **::renamed", "renamed new1"],
    ["-x **::provider", "provider new1"],
    ["-x **::new1 --exclude-dependents", "new1 old1 new2"],
    ["-x **::old1 --exclude-dependents", "old1 provider new1"],
    ["-x **::old1 --exclude-dependents", "old1 new1 provider", "provider"],
  ]) {
    it(`refuses ${refused ?? "nothing"} of ${chain} with ${flags}`, () => {
      const { selection } = engineCommandOf(`preview ${flags}`.split(" "));
      const guard = new ExcludedCreations(selection, ["old1", "old2"].map(urn));
      const names = chain.split(" ");
      const found = names.find((name, index) => {
        const problem = guard.problemOf({ urn: urn(name), dependencies: names.slice(0, index).slice(-1).map(urn) });
        if (name === "renamed") guard.noteId(urn(name));
        if (problem) assert.equal(problem.includes("--exclude-dependents"), name !== "provider");
        return problem;
      });
      assert.equal(found, refused);
    });
  }
});
