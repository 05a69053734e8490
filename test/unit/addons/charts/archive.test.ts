import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { archiveFile, filesIn, packChart, readArchive } from "../../../../src/addons/charts/archive.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { autoscalerChart } from "../../../../src/features/downstream/resources/autoscaler.ts";
import { sha256 } from "../../../../src/util/checksums.ts";
import { factsOf } from "../facts.ts";

describe("archives of charts", () => {
  it("have different names for charts of different repositories", () => {
    const repositories = new Map([[archiveFile(autoscalerChart), autoscalerChart.repository as string]]);
    for (const { chart } of catalogue()) {
      if (!chart) continue;
      const version = typeof chart.version === "string" ? chart.version : chart.version(factsOf("sol"));
      const file = archiveFile({ ...chart, version });
      assert.equal(repositories.get(file) ?? chart.repository, chart.repository, file);
      repositories.set(file, chart.repository);
    }
  });

  it("contain name and version", () => {
    assert.deepEqual(readArchive(packChart("app", "1.2.0")), { name: "app", version: "1.2.0" });
    assert.equal(readArchive(Buffer.from("text")), undefined);
  });

  it("keep their bytes, because projects have recorded their hashes", () => {
    assert.equal(
      sha256(gunzipSync(packChart("app", "1.2.0", { "values.yaml": "a: 1\n" }))),
      "f557c4616ae2f9f4c38b5229488da68d90100503665d9e73eb77f12d0eec9bb3",
    );
  });

  it("can have paths of more than 100 characters", () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-archive-"));
    const path = `app/charts/${"long".repeat(20)}/crds/${"name".repeat(10)}.yaml`;
    try {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), "kind: CustomResourceDefinition");
      const archive = execFileSync("tar", ["-cz", "app"], { cwd: folder });
      assert.deepEqual(filesIn(archive, /^app\/.*\/crds\/.*\.yaml$/), ["kind: CustomResourceDefinition"]);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
