import assert from "node:assert/strict";
import { cpSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { select } from "../../../../src/cli/cluster-state/stack-selection.ts";
import { requireCluster } from "../../../../src/cli/context/with-cluster.ts";
import { exampleFolder } from "../../../../src/setup/places.js";

describe("a stack file that ends in .yml", () => {
  let folder: string;
  const misname = (stack: string) =>
    renameSync(join(folder, `Pulumi.${stack}.yaml`), join(folder, `Pulumi.${stack}.yml`));
  const up = () => select(folder, { verb: "up", stacks: ["luna"], lab: true });
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-yml-"));
    cpSync(exampleFolder, folder, { recursive: true });
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("is named in the error about its stack", () => {
    misname("luna");
    for (const run of [up, () => requireCluster(folder, "luna")]) {
      assert.throws(run, /; rename Pulumi\.luna\.yml to Pulumi\.luna\.yaml$/);
    }
  });

  it("is one problem for the stack shared", () => {
    misname("shared");
    assert.throws(up, /1 problem.*\n.*must be called Pulumi\.shared\.yaml$/);
  });
});
