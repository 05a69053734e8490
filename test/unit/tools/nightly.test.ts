import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { downstream, named, sol } from "../../services/example.ts";

describe("the nightly tests of controllers", () => {
  const root = join(import.meta.dirname, "../../..");
  const { controllers } = parse(readFileSync(join(root, ".github/workflows/nightly.yml"), "utf8")).jobs;
  const lines = readFileSync(join(root, "test/services/images.txt"), "utf8").split("\n");
  const imageOf = (program: string) => lines.find((line) => line.startsWith(`${program} `))?.split(" ")[1];

  it("exist, have an image for each program, and fail if they are skipped", () => {
    for (const { file, programs } of controllers.strategy.matrix.include) {
      assert.ok(existsSync(join(root, `test/services/${file}.test.ts`)), file);
      for (const program of programs?.split(" ") ?? []) assert.ok(imageOf(program), program);
    }
    assert.match(JSON.stringify(controllers.steps), /--forbid-pending --fail-zero/);
  });

  it("run the pinned versions, where a chart has the version of its program", () => {
    const addons = [...sol.addons, ...downstream.addons.dev];
    const same = ["capsule", "capsule-proxy", "cluster-api-operator", "crossplane", "external-secrets"];
    const pairs = [
      ...same.map((name) => [name, name]),
      ["cert-manager-controller", "cert-manager"],
      ["addon-controller", "sveltos"],
    ];
    for (const [program, addon] of pairs) {
      assert.equal(imageOf(program)?.split(":v")[1], named(addons, addon).chart?.version.replace(/^v/, ""), program);
    }
  });
});
