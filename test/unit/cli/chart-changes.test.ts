import assert from "node:assert/strict";
import { Tracker } from "../../../src/cli/progress/tracker.ts";
import { previewMarkdown } from "../../../src/cli/review/markdown.ts";
import { emptyOutcome } from "../../../src/cli/summary/outcome.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { chartLines, uncheckedTexts } from "../../../src/model/chart-text.ts";
import { fieldLines } from "../../../src/model/field-text.ts";
import { encodeReport } from "../../../src/model/reports.ts";
import { types } from "../../../src/model/resource-types.ts";
import { viewOf } from "../../../src/program/summary/comparison.ts";
import { changeLines } from "../../../src/program/summary/plan-text.ts";

const object = (action: string, kind: string, more = {}) => ({
  action,
  kind,
  name: "web",
  namespace: "shop",
  fields: [],
  ...more,
});
const label = { path: 'metadata.labels["helm.sh/chart"]', before: "shop-1.0.0", after: "shop-1.1.0" };
const web = object("update", "Deployment", {
  fields: [label, { path: "spec.template.spec.containers[web].args[0]", after: "--fast" }],
});
const shop = {
  addon: "shop",
  namespace: "shop",
  from: "1.0.0",
  version: "1.1.0",
  objects: [
    object("create", "Role", { namespace: "default" }),
    web,
    ...["Service", "ServiceAccount"].map((kind) =>
      object("update", kind, { fields: [label], onlyVersionLabels: true }),
    ),
    object("delete", "ConfigMap"),
  ],
  images: [{ from: "example.net:5000/web:1@sha256:a", to: "example.net:5000/web:2@sha256:b" }],
  restarts: [web],
  unchecked: [],
};
const planned = (more: object) => ({
  verb: "preview",
  ok: true,
  stacks: [{ ...emptyOutcome("luna"), result: "planned", ...more }],
});

describe("changes of charts", () => {
  it("begin with what matters most, and count new labels", () => {
    assert.deepEqual(chartLines([shop], false, "--verbose"), [
      "chart shop: 1.0.0 -> 1.1.0",
      "  - delete  ConfigMap web",
      "  ! restart Deployment web",
      "    image   example.net:5000/web:1 -> 2",
      "  + create  Role default/web",
      "  ~ update  Deployment web: args",
      "  ~ update  2 objects: only version labels",
      "--verbose shows the old and new values of these fields",
    ]);
    assert.match(chartLines([shop], true).join("\n"), /args\[0\]: \(none\) -> --fast/);
  });

  it("have the CRDs after the workloads, in one line", () => {
    const fields = [{ path: "spec.versions[0].schema.openAPIV3Schema.properties.spec.type", after: "object" }];
    const definitions = ["a.example.net", "b.example.net"].map((name) =>
      object("update", "CustomResourceDefinition", { name, fields }),
    );
    const release = { ...shop, objects: [...definitions, web] };
    assert.equal(chartLines([release], false).at(-1), "  ~ update  2 CRDs: a, b");
    assert.equal(chartLines([release], true).at(-1).trim(), "spec.versions[0].schema.spec.type: (none) -> object");
  });

  it("summarize an installation, but list every deletion", () => {
    const many = (action: string) => Array.from({ length: 20 }, (_, name) => object(action, "Role", { name }));
    assert.deepEqual(
      chartLines([{ ...shop, from: undefined, objects: many("create"), images: [{ to: "a:1" }] }], false),
      ["chart shop: new, 1.1.0, 20 objects, 1 image", "    image   a:1"],
    );
    const text = chartLines([{ ...shop, objects: [...many("create"), ...many("delete")] }], false).join("\n");
    assert.equal(text.match(/- delete {2}Role/g).length, 20);
    assert.match(text, /create {2}13 more/);
  });

  it("appear once for equal downstream clusters, in place of the lines with their versions", () => {
    const charts = [
      { ...shop, cluster: "b" },
      { ...shop, cluster: "a" },
      { ...shop, cluster: "c", restarts: [] },
    ];
    const comparison = { before: viewOf({}), after: viewOf({ chartChanges: { "a/shop": shop, other: shop } }) };
    assert.deepEqual(renderOutcome(planned({ charts, comparison }), "/").match(/charts? .*:/g), [
      "chart other:",
      "charts a/shop, b/shop:",
      "chart c/shop:",
    ]);
  });

  it("do not call an unchecked chart unchanged", () => {
    const charts = ["a", "b"].map((addon) => ({ ...shop, addon, objects: [], unchecked: ["Helm is missing"] }));
    assert.deepEqual([chartLines(charts, false), uncheckedTexts(charts)], [[], ["charts a, b: Helm is missing"]]);
  });

  it("show only the changed lines of a file", () => {
    const lines = fieldLines({
      path: "data.file",
      before: [..."abcdefgh"].join("\n"),
      after: [..."abXdefghi"].join("\n"),
    });
    assert.equal(lines.join().replaceAll(" ", ""), "data.file:,b,-c,+X,d,...,h,+i");
  });

  it("reach the Orrery CLI", () => {
    const tracker = new Tracker();
    tracker.take({ diagnosticEvent: { severity: "debug", message: encodeReport({ kind: "chart", release: shop }) } });
    assert.deepEqual(tracker.charts, [shop]);
  });

  it("stay text in a pull request, and fit into its comment", () => {
    const fields = Array.from({ length: 5000 }, () => ({ path: "data.a", after: "```\n</details> @all \u001b[2J" }));
    const large = { ...shop, addon: "large", objects: [object("update", "ConfigMap", { name: "a\n# b", fields })] };
    const { text } = previewMarkdown(planned({ charts: [large, shop] }));
    assert.ok(text.length < 60_000 && !text.includes("\u001b") && !text.includes("\n# b"));
    assert.match(text, /Charts.*delete {2}ConfigMap web.*<details>.*--fast.*--verbose/s);
    assert.doesNotMatch(text.replace(/^(`{3,})diff\n.*?\n\1$/gms, ""), /@all|ConfigMap/);
  });
});

describe("equal changes of nodes", () => {
  it("appear once, with their nodes", () => {
    const changes = Object.entries({ cp02: 2, cp03: 3, cp01: 2 }).map(([name, value]) => ({
      urn: `urn:pulumi:luna::p::${types.configurationApply}::${name}`,
      operation: "update",
      properties: [],
      effect: "a, without a reboot",
      values: [`a: 1 -> ${value}`],
    }));
    assert.deepEqual(changeLines({ changes }), [
      "  ~ update  nodes cp01, cp02: a, without a reboot\n      a: 1 -> 2",
      "  ~ update  node cp03: a, without a reboot\n      a: 1 -> 3",
    ]);
  });
});
