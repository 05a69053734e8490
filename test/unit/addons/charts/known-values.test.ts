import assert from "node:assert/strict";
import { parse } from "yaml";
import type { Bag, ChartFiles } from "../../../../src/addons/charts/chart-files.ts";
import { unknownValues } from "../../../../src/addons/charts/known-values.ts";

const valuesText = `replicas: 1
image: { repository: app, tag: "" }
labels: {}
limits:
  memory: 1Gi
# priority: high
probe:
  path: /
  # delay: 5
config: { level: info }
settings: { mode: a }
app.conf: { log: { level: info } }
database: { enabled: true, url: here }
`;

const templates = `
{{ .Values.replicas }} {{ (.Values.guarded).deep }}
{{- with .Values.probe }}{{ .path }}{{ .timeout }}{{ end }}
{{- toYaml .Values.config | nindent 2 }}
{{- $all := omit .Values.settings "mode" }}
{{- range $key, $value := index .Values "app.conf" }}
`;

function chartOf(more: Partial<ChartFiles> = {}): ChartFiles {
  const values = parse(valuesText) as Bag;
  return {
    folder: "",
    name: "app",
    version: "1.0.0",
    values,
    valuesText,
    templates,
    dependencies: {},
    conditions: {},
    ...more,
  };
}

describe("unknownValues", () => {
  const database = chartOf({ values: { url: "", size: 1 }, valuesText: "", templates: "" });
  const schema = {
    properties: { quota: { $ref: "#/definitions/quota" }, free: { type: "object" } },
    definitions: { quota: { properties: { cpu: {} } } },
  };
  const table: [string, Bag, string[], Partial<ChartFiles>?][] = [
    ["defaults at all levels", { replicas: 2, image: { tag: "1" } }, []],
    ["a typo at the top level", { replica: 2 }, ["replica"]],
    ["a typo in a nested key", { image: { tags: "1" }, limits: { memori: "1Gi" } }, ["image.tags", "limits.memori"]],
    ["anything below an empty default", { labels: { "app.example.net/tier": "web" } }, []],
    ["a key in a comment", { priority: "low", probe: { delay: 9 } }, []],
    ["a commented key at another level", { delay: 9 }, ["delay"]],
    ["a key that only a template reads", { probe: { timeout: 3 }, guarded: { deep: 1 } }, []],
    ["a typo below a key that only a template reads", { guarded: { deep: 1, deeper: 2 } }, ["guarded.deeper"]],
    ["a key of another map", { limits: { timeout: 3 } }, ["limits.timeout"]],
    ["anything in a map that is printed as a whole", { config: { "log.format": "json" } }, []],
    ["anything in a map that is merged as a whole", { settings: { b: 1 } }, []],
    ["anything in a map that is accessed by index", { "app.conf": { log: { format: "json" } } }, []],
    ["a key in the schema", { quota: { cpu: 1 } }, [], { schema }],
    ["a typo below a key in the schema", { quota: { cpus: 1 } }, ["quota.cpus"], { schema }],
    ["anything below an open key in the schema", { free: { a: { b: 1 } } }, [], { schema }],
    ["values of a subchart", { database: { size: 2, enabled: false, global: {} } }, [], { dependencies: { database } }],
    ["a typo in a subchart", { database: { sise: 2 } }, ["database.sise"], { dependencies: { database } }],
    ["a missing subchart", { database: { sise: 2 } }, [], { dependencies: { database: undefined } }],
  ];
  for (const [what, values, unknown, more] of table) {
    it(`${unknown.length > 0 ? "reports" : "accepts"} ${what}`, () => {
      assert.deepEqual(unknownValues(chartOf(more), values), unknown);
    });
  }
});
