import assert from "node:assert/strict";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parse, stringify } from "yaml";
import type { AddonPlan, Chart } from "../../../../src/addons/addon.ts";
import { archivePath, filesIn, readArchive } from "../../../../src/addons/charts/archive.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { provideCharts } from "../../../../src/program/guards/charts/missing-charts.ts";
import { type ClusterPlan, planCluster } from "../../../../src/program/plan/plan.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { caseFolder } from "../../program/plan/cases.ts";

describe("charts and manifests in the site's folder", () => {
  let folder = "";
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-own-"));
    cpSync(caseFolder("private-charts"), folder, { recursive: true });
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const read = (name: string) => readFileSync(join(folder, name), "utf8");
  const write = (name: string, content: string | Buffer) => {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  };
  const set = (changes: object) => {
    const file = parse(read("Pulumi.x.yaml"));
    Object.assign(file.config["orrery:cluster"], changes);
    write("Pulumi.x.yaml", stringify(file));
  };
  const plan = (): ClusterPlan => planCluster("x", readStackFiles(folder));
  const addon = (name: string) => plan().addons.find((each) => each.name === name) as AddonPlan;
  const archive = () => archivePath(addon("local").chart as Chart);
  const problems = (own: object) => {
    set({ addons: { own } });
    return problemLines(plan).map((line) => line.replace("Pulumi.x.yaml: orrery:cluster.addons.own.", ""));
  };

  it("are read as kubectl reads them, without the add-on's namespace", () => {
    const { objects, namespace } = addon("operator");
    assert.deepEqual(namespace, { name: "operator", podSecurity: "restricted" });
    assert.deepEqual(
      objects.map(({ kind, metadata }) => [kind, metadata.namespace]),
      [
        ["Widget", "operator"],
        ["CustomResourceDefinition", undefined],
      ],
    );
    assert.deepEqual(objects[0]?.spec, { mode: 0o644, enabled: true, answer: "no" });
  });

  it("are packed with long paths, and without ignored files", async () => {
    const long = `templates/${"a".repeat(60)}/${"b".repeat(60)}.yaml`;
    write(`charts/local/${long}`, "long");
    write("charts/local/.helmignore", "# notes\n*.bak\ndocs/\n");
    for (const name of ["templates/.x.swp", ".old.bak", "docs/a.md", ".git/HEAD"])
      write(`charts/local/${name}`, "ignored");
    set({ addons: { local: { chart: { path: "charts\\local\\" } } } });
    const planned = plan();
    await provideCharts({ ...planned, addons: planned.addons.filter(({ name }) => name === "local") }, folder);
    const content = readFileSync(join(folder, archive()));
    assert.deepEqual(readArchive(content), { name: "greeter", version: "0.1.0" });
    assert.deepEqual(filesIn(content, new RegExp(`^greeter/${long}$`)), ["long"]);
    assert.ok(!filesIn(content, /./).includes("ignored"));
  });

  it("give the same plan with a byte order mark and CRLF, and another archive with another file", () => {
    const before = { path: archive(), objects: addon("operator").objects };
    for (const name of ["charts/local/Chart.yaml", "charts/local/templates/greeting.yaml", "manifests/app.yaml"]) {
      write(name, `\ufeff${read(name).replaceAll("\n", "\r\n")}`);
    }
    assert.deepEqual({ path: archive(), objects: addon("operator").objects }, before);
    write("charts/local/values.yaml", "a: 1\n");
    assert.notEqual(archive(), before.path);
  });

  it("leave a chart to Pulumi in a cluster with a delivery engine", () => {
    set({ delivery: "flux", addons: { flux: true, local: { chart: { path: "charts/local" } } } });
    assert.equal(addon("local").delivery, "direct");
    assert.match(
      problems({ chart: { path: "charts/local" }, delivery: "flux" }).join(),
      /^delivery: .*cannot read a chart/,
    );
  });

  it("report the problems of a chart", () => {
    assert.deepEqual(problems({ chart: { path: "charts/none" } }), ["chart.path: charts/none does not exist"]);
    assert.deepEqual(problems({ chart: { path: "manifests" } }), ["chart.path: manifests has no Chart.yaml"]);
    assert.match(problems({ chart: { path: "../local" } }).join(), /^chart\.path: is not a valid file name/);
    assert.match(
      problems({ chart: { path: "charts/local", version: "1.0.0" } }).join(),
      /^chart\.version: has no effect/,
    );
    assert.match(problems({ chart: { repository: "https://a.net" } }).join(), /^chart\.version: is missing/);
    write("charts/local/Chart.yaml", "name: a\nversion: 1.0\n");
    assert.match(
      problems({ chart: { path: "charts/local" } }).join(),
      /Chart\.yaml has no valid version \(found "1\.0"/,
    );
    write("charts/local/Chart.yaml", "name: a\nversion: 1.0.0\ndependencies: [{ name: redis }]\n");
    assert.deepEqual(problems({ chart: { path: "charts/local" } }), [
      "chart.path: charts/local lacks its dependency redis (run helm dependency build charts/local)",
    ]);
  });

  it("report the problems of manifests", () => {
    const problemsIn = (text: string) => {
      write("a.yaml", text);
      return problems({ manifests: [{ file: "a.yaml" }] }).join("\n");
    };
    assert.match(
      problems({ manifests: ["https://example.net/a.yaml"] }).join(),
      /^manifests\[0\]: is a URL.*download it/,
    );
    assert.deepEqual(problems({ manifests: ["@none.yaml"] }), ["manifests[0]: none.yaml does not exist"]);
    assert.equal(problemsIn("# nothing\n"), "manifests[0]: a.yaml contains no objects");
    assert.match(problemsIn("a: [\n"), /^manifests\[0\]: a\.yaml in line 2/);
    assert.match(problemsIn("apiVersion: v1\nkind: Pod\n"), /^manifests\[0\]: a\.yaml, object 1: metadata is missing/);
    assert.match(
      problemsIn(
        "{ apiVersion: v1, kind: List, items: [{ apiVersion: v1, kind: Secret, metadata: { name: s }, data: { a: YQ== } }] }",
      ),
      /^manifests\[0\]: Secret s in a\.yaml is a Secret in plain text/,
    );
  });
});
