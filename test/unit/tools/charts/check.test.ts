import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readChart } from "../../../../src/addons/charts/chart-files.ts";
import { checkChart } from "../../../../tools/charts/check.ts";
import type { PlannedChart } from "../../../../tools/charts/planned.ts";

describe("a chart and its values", () => {
  let folder: string;

  /** Writes a chart, and a program that replaces Helm. */
  function write(more: Record<string, string>): void {
    const files = {
      "Chart.yaml": 'apiVersion: v2\nname: app\nversion: 1.2.0\nkubeVersion: ">=1.30.0-0"\n',
      "values.yaml": "replicas: 1\n",
      ...more,
    };
    mkdirSync(join(folder, "app"), { recursive: true });
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, "app", name), text);
  }

  function chartWith(dependencies: string): string {
    return `apiVersion: v2\nname: app\nversion: 1.2.0\ndependencies: ${dependencies}\n`;
  }

  function helm(script: string): string {
    const file = join(folder, "helm");
    writeFileSync(file, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    return file;
  }

  function planned(...uses: [clusters: string[], kubernetes: string, values: Record<string, unknown>][]): PlannedChart {
    return {
      entry: "app",
      chart: { repository: "https://charts.example.net", name: "app", version: "v1.2.0" },
      namespace: "apps",
      uses: uses.map(([clusters, kubernetes, values]) => ({ clusters, kubernetes, values })),
    };
  }

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-charts-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it("are compared, and a problem is reported once for all clusters", () => {
    const schema = { properties: { replicas: { type: "integer" } } };
    write({ "values.schema.json": JSON.stringify(schema) });
    const uses = planned(
      [["sol"], "1.31.4", { replicas: 2 }],
      [["luna"], "1.31.4", { replica: 2 }],
      [["terra"], "1.29.0", { replica: 2, replicas: "2" }],
    );
    assert.deepEqual(checkChart(uses, readChart(join(folder, "app")), undefined), {
      problems: [
        "the chart has no value replica (luna, terra)",
        'schema error: replicas must be integer, got "2" (terra)',
        "the chart supports Kubernetes >=1.30.0-0, but the release has 1.29.0 (terra)",
      ],
      notes: [],
      rendered: [],
    });
  });

  it("are rendered for each cluster", () => {
    write({});
    const script = `echo "{ apiVersion: v1, kind: ConfigMap, metadata: { name: $2, labels: { said: '$*' } } }"`;
    const { rendered, problems } = checkChart(
      planned([["sol", "luna"], "1.31.4", {}], [["terra"], "1.32.10", { replicas: 2 }]),
      readChart(join(folder, "app")),
      helm(script),
    );
    assert.deepEqual(problems, []);
    assert.deepEqual(
      rendered.map(({ entry, from, clusters, kubernetes }) => [entry, from, clusters, kubernetes]),
      [
        ["app", "the chart", ["sol", "luna"], "1.31.4"],
        ["app", "the chart", ["terra"], "1.32.10"],
      ],
    );
    const [object] = rendered[1]?.objects ?? [];
    assert.match(
      JSON.stringify(object),
      /"template app .+app --namespace apps --kube-version 1\.32\.10 --include-crds --values .+"/,
    );
  });

  it("are checked without missing subcharts, which are reported if they are enabled", () => {
    write({
      "values.yaml": "replicas: 1\ncache: { enabled: false }\nlegacy: { on: true }\n",
      "Chart.yaml": `apiVersion: v2
name: app
version: 1.2.0
dependencies:
  - { name: cache, condition: "global.cache, cache.enabled" }
  - { name: store, alias: legacy, condition: legacy.on }
  - { name: always }
`,
    });
    const chart = readChart(join(folder, "app"));
    const notesOf = (values: Record<string, unknown>) =>
      checkChart(planned([["sol"], "1.31.4", values]), chart, helm('! grep -q cache "$3/Chart.yaml"'));
    const off = notesOf({ legacy: { on: false } });
    assert.deepEqual([off.notes, off.problems], [["without its subcharts always"], []]);
    assert.deepEqual(notesOf({ cache: { enabled: true } }).notes, ["without its subcharts cache, legacy, always"]);
    assert.deepEqual(notesOf({ global: { cache: false }, cache: { enabled: true } }).notes, [
      "without its subcharts legacy, always",
    ]);
  });

  it("fail if the list of the chart's values is outdated", () => {
    write({ "values.yaml": "replicas: 1\nstrategy: {}\n", "Chart.yaml": chartWith("[{ name: store }]") });
    const uses = { ...planned([["sol"], "1.31.4", { replicas: 2 }]), valueKeys: ["hostUsers", "replicas", "store"] };
    assert.deepEqual(checkChart(uses, readChart(join(folder, "app")), undefined).problems, [
      "the list of its values is outdated: strategy, hostUsers; run `npm run charts -- app --write`",
    ]);
    // The list is also for other versions.
    assert.deepEqual(
      checkChart({ ...uses, followsRelease: true }, readChart(join(folder, "app")), undefined).problems,
      ["the list of its values is outdated: strategy; run `npm run charts -- app --write`"],
    );
  });

  it("are checked with a subchart in an archive", () => {
    write({
      "Chart.yaml":
        "apiVersion: v2\nname: app\nversion: 1.2.0\ndependencies: [{ name: store, condition: store.enabled }]\n",
      "values.yaml": "store: { enabled: false }\n",
    });
    mkdirSync(join(folder, "store"));
    mkdirSync(join(folder, "app/charts"));
    writeFileSync(join(folder, "store/Chart.yaml"), "apiVersion: v2\nname: store\nversion: 1.0.0\n");
    writeFileSync(join(folder, "store/values.yaml"), "size: 1\n");
    spawnSync("tar", ["-czf", join(folder, "app/charts/store-1.0.0.tgz"), "-C", folder, "store"]);
    // Checks that Helm gets the chart without its missing dependencies.
    const script =
      "grep -q store \"$3/Chart.yaml\" && echo '{ apiVersion: v1, kind: ConfigMap, metadata: { name: a } }'";
    const { problems, notes, rendered } = checkChart(
      planned([["sol"], "1.31.4", { store: { enabled: true, sise: 2 } }]),
      readChart(join(folder, "app")),
      helm(script),
    );
    assert.deepEqual([problems, notes], [["the chart has no value store.sise (sol)"], []]);
    assert.equal(rendered[0]?.objects.length, 1);
  });

  it("are checked with defaults below a special key", () => {
    write({ "values.yaml": "_internal_defaults_do_not_set:\n  resources: { requests: { cpu: 1 } }\n" });
    const found = checkChart(
      planned([["sol"], "1.31.4", { resources: { requests: { cpu: 2, memori: "1Gi" } } }]),
      readChart(join(folder, "app")),
      undefined,
    );
    assert.deepEqual(found.problems, ["the chart has no value resources.requests.memori (sol)"]);
  });

  it("are rendered with the APIs of another add-on", () => {
    write({});
    const uses = [{ clusters: ["sol"], kubernetes: "1.31.4", values: {}, apiVersions: ["example.net/v1"] }];
    const program = helm('echo "$@" | grep -q -e --api-versions=example.net/v1');
    assert.deepEqual(checkChart({ ...planned(), uses }, readChart(join(folder, "app")), program).problems, []);
  });

  it("fail if Helm cannot render the chart, or renders invalid YAML", () => {
    write({});
    const chart = readChart(join(folder, "app"));
    const once = planned([["sol"], "1.31.4", {}]);
    assert.deepEqual(checkChart(once, chart, helm("echo 'no replicas' >&2; exit 1")).problems, [
      "helm cannot render the chart: no replicas (sol)",
    ]);
    assert.match(
      checkChart(once, chart, helm("echo 'a: ['")).problems.join(),
      /^a manifest is not valid YAML: .* \(sol\)$/,
    );
  });
});
