import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { checkCluster } from "../../../src/config/check-value.ts";
import { aboutStack } from "../../../src/config/hint-context.ts";
import { answerLines } from "../../../src/model/answers.ts";
import { type Decision, describeDecisions, describeFix } from "../../../src/model/decisions.ts";
import { answerDecisions } from "../../support/decisions.ts";

describe("the list of open decisions", () => {
  const decisions: Decision[] = [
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
  ];
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-decisions-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function write(stack: string, lines: string[]): void {
    const root = stack === "shared" ? "orrery:shared" : "orrery:cluster";
    const text = ["config:", `  ${root}:`, ...lines.map((line) => `    ${line}`), ""].join("\n");
    writeFileSync(join(folder, `Pulumi.${stack}.yaml`), text);
  }
  const read = (stack: string) =>
    Object.values(parse(readFileSync(join(folder, `Pulumi.${stack}.yaml`), "utf8")).config)[0];
  const inSite = <T>(work: () => T): T => aboutStack({ name: "x", site: { folder } }, work);

  it("has nested YAML for either answer", () => {
    assert.deepEqual(describeDecisions("x", decisions).split("\n"), [
      "x needs 2 decisions before its next `up`:",
      "  1. the machines have no firewall",
      "    to fix it, set under orrery:cluster in Pulumi.x.yaml (this replaces them):",
      "      downstream:",
      "        firewall: true",
      "    to accept the risk, set under orrery:cluster in Pulumi.x.yaml:",
      "      downstream:",
      "        firewall: false",
      "  2. a chart leaks",
      "    to fix it, set under orrery:shared in Pulumi.shared.yaml:",
      "      releases:",
      "        stable:",
      "          charts:",
      '            web: "4.20"',
      "    to accept the risk, set under orrery:cluster in Pulumi.x.yaml:",
      "      addons:",
      "        web:",
      "          settings:",
      '            open: [shop, "no", "a b"]',
    ]);
    assert.equal(describeDecisions("x", []), "");
  });

  it("starts below the keys that the file has, in the file's style", () => {
    write("x", ["addons: { web: true }", "downstream:", "  proxmox:", "    url: a", "acceptRisks: {}"]);
    const set = { "downstream.proxmox.insecure": false, "addons.web.settings.a": 1, "acceptRisks.b": true };
    assert.deepEqual(
      inSite(() => answerLines("fix it", { set })),
      [
        "to fix it, set under downstream.proxmox in Pulumi.x.yaml:",
        "  insecure: false",
        "and under addons:",
        "  web: { settings: { a: 1 } }",
        "and under orrery:cluster:",
        "  acceptRisks:",
        "    b: true",
      ],
    );
  });

  it("has TypeScript for a cluster that is defined in code", () => {
    const set = { "acceptRisks.a-b": true, "addons.web.settings.open": ["shop"] };
    assert.deepEqual(
      aboutStack({ name: "x", hasArguments: true }, () => answerLines("accept it", { set })),
      [
        "to accept it, merge into the arguments of Cluster in your program:",
        '  acceptRisks: { "a-b": true },',
        '  addons: { web: { settings: { open: ["shop"] } } },',
      ],
    );
  });

  it("says when two answers start with the same new key", () => {
    const two = ["a", "b"].map((risk) => ({ risk, fix: "wait", accept: { set: { [`acceptRisks.${risk}`]: true } } }));
    const text = () => inSite(() => describeDecisions("x", two));
    write("x", ["id: 1"]);
    assert.match(text(), /write that key only once$/);
    answerDecisions(folder, text(), "accept");
    assert.deepEqual(read("x"), { id: 1, acceptRisks: { a: true, b: true } });
    assert.doesNotMatch(text(), /only once/);
  });

  it("has no dotted key in a sentence either", () => {
    assert.equal(describeFix({ set: { "a.b.c": [1], d: "no" } }), 'set `c: [1]` under `a.b`, and `d: "no"`');
  });

  it("shows how to write a dotted key", () => {
    const { problems } = checkCluster({ id: 1, release: "a", "rollout.requireReady": false }, "Pulumi.x.yaml", "x");
    assert.equal(problems[0].hint, "nest the parts of this path: rollout: { requireReady: ... }");
  });

  const files: Record<string, string[]> = {
    "lacks the keys": ["id: 1"],
    "has the parents": ["id: 1", "addons:", "  web: true # on", "downstream:", "  firewall: null"],
    "has them in braces": ["id: 1", "addons: { web: true }", "downstream: {}"],
    "has another list": ["id: 1", "addons:", "  web:", "    settings:", "      open:", "        - old"],
  };
  for (const [name, lines] of Object.entries(files)) {
    it(`has lines that set the values in a file that ${name}`, () => {
      const answer = (choice: "fix" | "accept") => {
        write("x", lines);
        write("shared", ["releases:", "  stable: { talos: a }"]);
        answerDecisions(folder, `error: ${inSite(() => describeDecisions("x", decisions))}\nnext: retry`, choice);
      };
      answer("accept");
      const addons = { web: { settings: { open: ["shop", "no", "a b"] } } };
      assert.deepEqual(read("x"), { id: 1, addons, downstream: { firewall: false } });
      answer("fix");
      assert.deepEqual(read("shared"), { releases: { stable: { talos: "a", charts: { web: "4.20" } } } });
    });
  }
});
