import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { describeDecisions } from "../../../model/decisions.ts";
import { answerDecisions } from "../../support/decisions.ts";

describe("the list of open decisions", () => {
  const text = describeDecisions("x", [
    {
      risk: "the machines have no firewall",
      fix: { set: { "downstream.firewall": true }, note: "this replaces them" },
      accept: { set: { "downstream.firewall": false } },
    },
    {
      risk: "a chart leaks",
      fix: { set: { "releases.stable.charts.web": "4.20" }, isShared: true },
      accept: { set: { "addons.web.settings.open": ["shop", "no", "a b"] } },
    },
  ]);

  it("has the lines for either answer", () => {
    assert.deepEqual(text.split("\n"), [
      "x needs 2 decisions before its next `up`:",
      "  1. the machines have no firewall",
      "    to fix it, set in Pulumi.x.yaml (this replaces them):",
      "      downstream.firewall: true",
      "    to accept the risk, set in Pulumi.x.yaml:",
      "      downstream.firewall: false",
      "  2. a chart leaks",
      "    to fix it, set in Pulumi.shared.yaml:",
      '      releases.stable.charts.web: "4.20"',
      "    to accept the risk, set in Pulumi.x.yaml:",
      '      addons.web.settings.open: [shop, "no", "a b"]',
    ]);
    assert.equal(describeDecisions("x", []), "");
  });

  for (const [choice, cluster, shared] of [
    ["fix", { addons: { web: true }, downstream: { firewall: true } }, { stable: { charts: { web: "4.20" } } }],
    ["accept", { addons: { web: { settings: { open: ["shop", "no", "a b"] } } }, downstream: { firewall: false } }, {}],
  ] as const) {
    it(`has lines that set the values of the answer "${choice}"`, () => {
      const folder = mkdtempSync(join(tmpdir(), "orrery-decisions-"));
      const read = (stack: string) => parse(readFileSync(join(folder, `Pulumi.${stack}.yaml`), "utf8")).config;
      try {
        writeFileSync(join(folder, "Pulumi.x.yaml"), "config:\n  orrery:cluster:\n    addons:\n      web: true\n");
        writeFileSync(join(folder, "Pulumi.shared.yaml"), "config:\n  orrery:shared:\n    releases: {}\n");
        answerDecisions(folder, `error: ${text}\nnext: retry`, choice);
        assert.deepEqual(read("x"), { "orrery:cluster": cluster });
        assert.deepEqual(read("shared"), { "orrery:shared": { releases: shared } });
      } finally {
        rmSync(folder, { recursive: true });
      }
    });
  }
});
