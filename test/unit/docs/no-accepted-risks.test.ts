import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { readStackFiles } from "../../../src/config/load.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { checkCluster } from "../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";

const root = resolve(import.meta.dirname, "../../..");

describe("a user who follows the manual accepts no risk", () => {
  // CI compares the stack files at the top level with examples/fleet.
  for (const example of globSync("examples/*/Pulumi.shared.yaml", { cwd: root }).map(dirname)) {
    it(`for a new cluster from ${example}`, () => {
      const files = readStackFiles(join(root, example));
      assert.notDeepEqual(files.clusters, {});
      for (const [stack, { acceptRisks }] of Object.entries(files.clusters)) {
        const { plan = assert.fail(stack) } = checkCluster(stack, files, {
          deployed: deployedIn(StoredResources.none),
        });
        assert.deepEqual([acceptRisks, plan.decisions], [undefined, undefined], stack);
      }
    });
  }

  it("in a step or an example of a page", () => {
    const found = globSync(["README.md", "docs/**/*.md", "examples/*/README.md"], { cwd: root }).flatMap((page) => {
      const parts = readFileSync(join(root, page), "utf8").match(/^ *```ya?ml\n[\s\S]*?```|^\d+\. .*/gm) ?? [];
      return parts.filter((part) => /acceptRisks[:.]/.test(part)).map((part) => `${page}: ${part}`);
    });
    assert.deepEqual(found, []);
  });
});
